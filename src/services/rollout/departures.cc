#include "services/rollout/departures.h"

#include <algorithm>

#include "services/rollout/queue.h"
#include "services/rollout/witnesses.h"
#include "wire/encoded.h"

namespace hearsay::services::rollout {

using component::Context;

namespace {

constexpr Duration kAskingStep = std::chrono::milliseconds(500);
constexpr Duration kAskedAgainAfter = std::chrono::seconds(30);
// A member may have been saved as up for so long after its leave.
constexpr Duration kLeaveUnnoticed = std::chrono::minutes(1);
constexpr std::size_t kDeparturesHandedOver = 256;
constexpr std::size_t kBystanderLeavesSaved = 256;

// An older leave was that of another machine with the same name.
std::chrono::seconds leave_age_max(WallTime last_up, WallTime now) {
  return std::chrono::ceil<std::chrono::seconds>(now - last_up + LastUpStep(1) + kLeaveUnnoticed);
}

wire::RolloutDepartures request_for(const std::vector<RolloutParticipant>& missed, WallTime now) {
  wire::RolloutDepartures request;
  for (const RolloutParticipant& former : missed) {
    if (request.members.size() == wire::RolloutDepartures::kMembersMax) break;
    const auto within = former.kind == RolloutParticipant::Kind::unheard
                            ? std::chrono::ceil<std::chrono::seconds>(now - former.last_up)
                            : leave_age_max(former.last_up, now);
    request.members.push_back({former.name, static_cast<std::uint32_t>(std::max<std::int64_t>(within.count(), 0))});
  }
  return request;
}

// A saved member has no incarnation. And the first table has suspects, but does not say which of them have shut
// down.
bool has_been_up_in_this_run(const table::MemberTable& members, std::string_view name) {
  const MemberId id = members.find(name);
  if (!id.valid() || members.row(id).incarnation == 0) return false;
  const table::Row& row = members.row(id);
  const bool came_as_suspect = row.verdict == table::Verdict::suspect && row.last_contact == Time{} &&
                               row.verdict_since == members.arrival().joined_at;
  return !came_as_suspect;
}

}  // namespace

void Departures::on_left(Time now, const std::string& name) {
  former_->forget(name);
  left_at_[name] = now;
  if (left_at_.size() > wire::RolloutDepartures::kMembersMax)
    left_at_.erase(std::ranges::min_element(left_at_, {}, [](const auto& entry) { return entry.second; }));
}

void Departures::on_bystander_left(WallTime now, const std::string& name) {
  bystanders_left_at_.emplace(name, now);
  if (bystanders_left_at_.size() > kBystanderLeavesSaved)
    bystanders_left_at_.erase(
        std::ranges::min_element(bystanders_left_at_, {}, [](const auto& entry) { return entry.second; }));
}

std::vector<RolloutParticipant> Departures::saved_bystanders(WallTime now) const {
  std::vector<RolloutParticipant> saved;
  for (const auto& [name, at] : bystanders_left_at_) {
    if (at > now - kLeaveRemembered) saved.push_back({"", name, at, RolloutParticipant::Kind::left_without_sync});
  }
  return saved;
}

void Departures::resume(Now now, const std::vector<RolloutParticipant>& saved) {
  for (const RolloutParticipant& left : saved) {
    if (left.kind == RolloutParticipant::Kind::left_without_sync)
      on_bystander_left(std::min(left.last_up, now.wall), left.name);
  }
  const auto time_of = [&](const RolloutParticipant& left) {
    return now.steady - std::chrono::duration_cast<Duration>(now.wall - left.last_up);
  };
  // They may have joined again while this node was down. So only a request, which says how recent a leave must be,
  // gets these.
  for (const RolloutParticipant& left : saved_bystanders(now.wall)) left_at_[left.name] = time_of(left);
  for (const RolloutParticipant& left : former_->ends().saved_leaves(now.wall)) on_left(time_of(left), left.name);
}

void Departures::on_back(std::string_view name) {
  former_->on_back(std::string(name));
  bystanders_left_at_.erase(std::string(name));
  if (const auto found = left_at_.find(name); found != left_at_.end()) left_at_.erase(found);
}

wire::RolloutDepartures Departures::answer_to(const wire::RolloutDepartures& request, Time now) const {
  wire::RolloutDepartures answer;
  for (const auto& member : request.members) {
    const auto left = left_at_.find(member.name);
    if (left != left_at_.end() && now - left->second <= std::chrono::seconds(member.within_seconds))
      answer.members.push_back(member);
  }
  return answer;
}

void Departures::on_request(Context& context, StreamId stream, const wire::RolloutDepartures& request) const {
  send_answer(context, stream, wire::encoded(answer_to(request, context.now.steady)));
}

wire::RolloutDepartures Departures::latest(Time now) const {
  std::vector<wire::RolloutDepartures::Member> members;
  for (const auto& [name, at] : left_at_) {
    if (now - at < kAbsenceCounted && (former_->has_left_lately(name) || !bystanders_left_at_.contains(name)))
      members.push_back(
          {name, static_cast<std::uint32_t>(std::chrono::ceil<std::chrono::seconds>(now - at).count())});
  }
  std::ranges::stable_sort(members, {}, &wire::RolloutDepartures::Member::within_seconds);
  members.resize(std::min(members.size(), kDeparturesHandedOver));
  return {members};
}

void Departures::on_hand_over(const Context& context, const wire::RolloutHandOver& message) {
  std::map<std::string, WallTime, std::less<>> last_up;
  for (const RolloutParticipant& former : former_->counted_and_unheard(context.now.wall))
    last_up[former.name] = std::max(last_up[former.name], former.last_up);
  for (const auto& [name, seconds] : message.departures.members) {
    const Duration ago = std::chrono::seconds(seconds);
    // The sender may have missed a return. So its word counts only where this node has no news of its own.
    const bool has_own_news = left_at_.contains(name) || has_been_up_in_this_run(context.members, name);
    const auto former = last_up.find(name);
    const bool was_up_later = former != last_up.end() && ago > leave_age_max(former->second, context.now.wall);
    if (!has_own_news && !was_up_later && ago <= kAbsenceCounted)
      on_left(context.now.steady - ago, std::string(name));
  }
  on_left(context.now.steady, std::string(message.sender));
}

void Departures::ask_next(Context& context, const std::vector<MemberId>& witnesses,
                          const std::vector<RolloutParticipant>& missed) {
  if (due_ != kNever && context.now.steady < due_) return;
  due_ = context.after(kAskingStep);
  const wire::RolloutDepartures request = request_for(missed, context.now.wall);
  // This node may have saved such a leave itself, and have got the name from the list of a member that missed it.
  on_answer(answer_to(request, context.now.steady));
  const auto next = std::ranges::min_element(
      witnesses, {}, [this](MemberId id) { return asked_at_.contains(id) ? asked_at_.at(id) : Time::min(); });
  if (next == witnesses.end()) return;
  if (asked_at_.contains(*next) && context.now.steady - asked_at_.at(*next) < kAskedAgainAfter) return;
  asked_at_[*next] = context.now.steady;
  send_request(context, *next, wire::encoded(request));
}

void Departures::stop_asking() {
  due_ = kNever;
  asked_at_.clear();
}

void Departures::on_answer(const wire::RolloutDepartures& answer) {
  for (const auto& member : answer.members) former_->forget(std::string(member.name));
}

}  // namespace hearsay::services::rollout
