#include "services/rollout/former_participants.h"

#include <algorithm>

#include "services/rollout/queue.h"

namespace hearsay::services::rollout {
namespace {

constexpr std::size_t kLeavesKept = 256;
constexpr std::size_t kEndedKept = 16'384;

}  // namespace

void FormerParticipants::resume(const std::vector<RolloutParticipant>& saved, WallTime now) {
  using Kind = RolloutParticipant::Kind;
  for (const RolloutParticipant& former : saved) {
    // The clock may have been set back.
    const WallTime last_up = std::min<WallTime>(former.last_up, now + LastUpStep(1));
    switch (former.kind) {
      case Kind::counted:
        of(former.prefix)[former.name] = last_up;
        resumed_.insert(former.prefix);
        if (former.ends_list) whole_.insert(former.prefix);
        break;
      case Kind::left:
        ends_.resume(former, now);
        break;
      case Kind::unheard:
        unheard_of(former.prefix)[former.name] = last_up;
        break;
      case Kind::left_without_sync:  // see Departures::resume
        break;
    }
  }
  // After a long time without power, those may be up, and have only expired because this node was down.
  for (const RolloutParticipant& former : saved) {
    if (former.kind == Kind::counted && former.last_up <= now - kAbsenceCounted) whole_.erase(former.prefix);
  }
}

void FormerParticipants::forget(const std::string& name) {
  for (auto& [prefix, last_up] : by_prefix_) last_up.erase(name);
  for (auto& [prefix, last_up] : unheard_) last_up.erase(name);
  note_leave(name);
  // Any name may make room, because a node asks again about a member that it still misses.
  if (ended_.size() == kEndedKept && !ended_.contains(name)) ended_.erase(ended_.begin());
  ended_.insert(name);
}

void FormerParticipants::on_back(const std::string& name) {
  ends_.forget(name);
  ended_.erase(name);
}

bool FormerParticipants::has_ended(const std::string& prefix, const std::string& name) const {
  const std::optional<OrderlyEnd> told = ends_.find(prefix, name, {});
  return ended_.contains(name) || (told && told->is_announced);
}

bool FormerParticipants::was_told_of_shutdown(const std::string& prefix, const std::string& name) const {
  const std::optional<OrderlyEnd> told = ends_.find(prefix, name, {});
  return told && told->is_announced && !told->has_left;
}

void FormerParticipants::note_leave(const std::string& name) {
  if (!has_left_lately(name)) left_lately_.push_back(name);
  if (left_lately_.size() > kLeavesKept) left_lately_.pop_front();
}

bool FormerParticipants::has_left_lately(const std::string& name) const {
  return std::ranges::contains(left_lately_, name);
}

void FormerParticipants::expire(WallTime now) {
  ends_.expire(now);
  for (auto& [prefix, last_up] : by_prefix_)
    std::erase_if(last_up, [&](const auto& entry) { return entry.second <= now - kAbsenceCounted; });
  for (auto* lists : {&by_prefix_, &unheard_})
    std::erase_if(*lists, [](const auto& entry) { return entry.second.empty(); });
}

std::vector<RolloutParticipant> FormerParticipants::counted(WallTime now) const {
  std::vector<RolloutParticipant> recent;
  for (const auto& [prefix, members] : by_prefix_) {
    for (const auto& [name, last_up] : members) {
      if (last_up > now - kAbsenceCounted) recent.push_back({prefix, name, last_up});
    }
  }
  return recent;
}

std::vector<RolloutParticipant> FormerParticipants::counted_and_unheard(WallTime now) const {
  std::vector<RolloutParticipant> recent = counted(now);
  for (const auto& [prefix, members] : unheard_) {
    for (const auto& [name, last_up] : members) {
      if (last_up > now - kLeaveRemembered)
        recent.push_back({prefix, name, last_up, RolloutParticipant::Kind::unheard});
    }
  }
  return recent;
}

}  // namespace hearsay::services::rollout
