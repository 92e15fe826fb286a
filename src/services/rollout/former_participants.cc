#include "services/rollout/former_participants.h"

#include <algorithm>

#include "services/rollout/queue.h"

namespace hearsay::services::rollout {
namespace {

constexpr std::size_t kLeavesKept = 256;
// A plan waits for a member without a limit, and a cluster may be switched off for the holidays.
constexpr Duration kLeaveRemembered = std::chrono::days(30);

}  // namespace

void FormerParticipants::resume(const std::vector<RolloutParticipant>& saved, WallTime now) {
  for (const RolloutParticipant& former : saved) {
    if (former.left_run != 0) {
      remember_leave(former.prefix, former.name, {std::min(former.last_up, now), former.left_run});
      continue;
    }
    // The clock may have been set back.
    of(former.prefix)[former.name] = std::min<WallTime>(former.last_up, now + LastUpStep(1));
    resumed_.insert(former.prefix);
    if (former.ends_list) whole_.insert(former.prefix);
  }
  // After a long time without power, those may be up, and have only expired because this node was down.
  for (const RolloutParticipant& former : saved) {
    if (former.left_run == 0 && former.last_up <= now - kAbsenceCounted) whole_.erase(former.prefix);
  }
}

void FormerParticipants::forget(const std::string& name) {
  for (auto& [prefix, last_up] : by_prefix_) last_up.erase(name);
  note_leave(name);
}

void FormerParticipants::note_leave(const std::string& name) {
  if (!has_left_lately(name)) left_lately_.push_back(name);
  if (left_lately_.size() > kLeavesKept) left_lately_.pop_front();
}

bool FormerParticipants::has_left_lately(const std::string& name) const {
  return std::ranges::find(left_lately_, name) != left_lately_.end();
}

void FormerParticipants::remember_leave(const std::string& prefix, const std::string& name, Leave leave) {
  Leaves& leaves = leaves_[prefix];
  leaves[name] = leave;
  if (leaves.size() > kLeavesKept)
    leaves.erase(std::ranges::min_element(leaves, {}, [](const auto& entry) { return entry.second.at; }));
}

void FormerParticipants::forget_leave(const std::string& name) {
  for (auto& [prefix, leaves] : leaves_) leaves.erase(name);
}

std::optional<FormerParticipants::Leave> FormerParticipants::leave_of(const std::string& prefix,
                                                                      const std::string& name) const {
  const auto leaves = leaves_.find(prefix);
  if (leaves == leaves_.end() || !leaves->second.contains(name)) return std::nullopt;
  return leaves->second.at(name);
}

std::vector<RolloutParticipant> FormerParticipants::saved_leaves(WallTime now) const {
  std::vector<RolloutParticipant> recent;
  for (const auto& [prefix, leaves] : leaves_) {
    for (const auto& [name, leave] : leaves) {
      if (leave.at > now - kLeaveRemembered) recent.push_back({prefix, name, leave.at, false, leave.run});
    }
  }
  return recent;
}

void FormerParticipants::expire(WallTime now) {
  for (auto& [prefix, leaves] : leaves_)
    std::erase_if(leaves, [&](const auto& entry) { return entry.second.at <= now - kLeaveRemembered; });
  std::erase_if(leaves_, [](const auto& entry) { return entry.second.empty(); });
  for (auto& [prefix, last_up] : by_prefix_)
    std::erase_if(last_up, [&](const auto& entry) { return entry.second <= now - kAbsenceCounted; });
  std::erase_if(by_prefix_, [](const auto& entry) { return entry.second.empty(); });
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

}  // namespace hearsay::services::rollout
