#include "services/rollout/departures.h"

#include <algorithm>

#include "wire/encoded.h"
#include "wire/state.h"

namespace hearsay::services::rollout {

using component::Context;

namespace {

constexpr Duration kAskingStep = std::chrono::milliseconds(500);
constexpr Duration kAskedAgainAfter = std::chrono::seconds(30);
// A member may have been saved as up for so long after its leave.
constexpr Duration kLeaveUnnoticed = std::chrono::minutes(1);

}  // namespace

void Departures::on_left(Time now, const std::string& name) {
  former_->forget(name);
  left_at_[name] = now;
  if (left_at_.size() > wire::RolloutDepartures::kMembersMax)
    left_at_.erase(std::ranges::min_element(left_at_, {}, [](const auto& entry) { return entry.second; }));
}

void Departures::resume(Now now) {
  for (const RolloutParticipant& left : former_->ends().saved_leaves(now.wall))
    on_left(now.steady - std::chrono::duration_cast<Duration>(now.wall - left.last_up), left.name);
}

void Departures::on_back(std::string_view name) {
  former_->ends().forget(std::string(name));
  if (const auto found = left_at_.find(name); found != left_at_.end()) left_at_.erase(found);
}

void Departures::on_request(Context& context, StreamId stream, const wire::RolloutDepartures& request) const {
  wire::RolloutDepartures answer;
  for (const auto& member : request.members) {
    const auto left = left_at_.find(member.name);
    if (left != left_at_.end() && context.now.steady - left->second <= std::chrono::seconds(member.within_seconds))
      answer.members.push_back(member);
  }
  context.out.answer(stream, wire::OnStream{ByteView(wire::encoded(answer)).subspan(1)});
}

void Departures::ask_next(Context& context, const std::vector<MemberId>& witnesses) {
  if (due_ != kNever && context.now.steady < due_) return;
  due_ = context.after(kAskingStep);
  const auto next = std::ranges::min_element(
      witnesses, {}, [this](MemberId id) { return asked_at_.contains(id) ? asked_at_.at(id) : Time::min(); });
  if (next == witnesses.end()) return;
  if (asked_at_.contains(*next) && context.now.steady - asked_at_.at(*next) < kAskedAgainAfter) return;
  asked_at_[*next] = context.now.steady;

  const std::vector<RolloutParticipant> missed = former_->counted(context.now.wall);
  wire::RolloutDepartures request;
  for (const RolloutParticipant& former : missed) {
    if (request.members.size() == wire::RolloutDepartures::kMembersMax) break;
    const auto within = std::chrono::ceil<std::chrono::seconds>(context.now.wall - former.last_up + LastUpStep(1) +
                                                                kLeaveUnnoticed);
    request.members.push_back({former.name, static_cast<std::uint32_t>(std::max<std::int64_t>(within.count(), 0))});
  }
  context.out.request(context.members.address(*next), context.after(context.config.swim.stream_timeout),
                      wire::OnStream{ByteView(wire::encoded(request)).subspan(1)});
}

void Departures::stop_asking() {
  due_ = kNever;
  asked_at_.clear();
}

void Departures::on_answer(const wire::RolloutDepartures& answer) {
  for (const auto& member : answer.members) former_->forget(std::string(member.name));
}

}  // namespace hearsay::services::rollout
