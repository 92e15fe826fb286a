#include "services/events/repair_rounds.h"

#include <algorithm>

#include "wire/memberlist.h"
#include "wire/state.h"

namespace hearsay::services {

using component::Context;

namespace {

// Each member answers with its whole list, so these limit the traffic to some megabytes a second.
constexpr Duration kRepairStep = std::chrono::milliseconds(40);
constexpr std::size_t kOpenRepairsMax = 8;
// For this long, a member that does not answer holds back further events. It covers a lost TCP handshake.
constexpr Duration kRepairAwaited = std::chrono::seconds(2);
// Serf would get the last events only by its push/pulls, which take minutes in a large zone.
constexpr Duration kStreamEndsAfter = std::chrono::seconds(3);

StreamId send_event_list(Context& context, MemberId member, const wire::SerfPushPull& list) {
  const Address address = context.members.address(member);
  const Time deadline = context.after(context.config.swim.stream_timeout);
  if (component::speaks_hearsay(context, member))
    return context.out.request(address, deadline,
                               wire::OnStream{wire::inside(wire::HearsayType::event_list, list)});
  // Serf takes several events at once only in a push/pull, which need not name any member.
  Bytes state;
  base::ByteWriter writer(state);
  wire::encode(writer, list);
  return context.out.request(address, deadline, wire::PushPull{false, {}, state, context.config.cluster});
}

}  // namespace

void RepairRounds::on_sent(const Context& context, LamportTime last) {
  if (last <= sent_) return;
  sent_ = last;
  last_round_at_ = context.after(kStreamEndsAfter);
  if (sent_.value >= last_.value + kEventTimesPerRound) begin_round(context);
}

void RepairRounds::begin_round(const Context& context) {
  last_round_at_ = kNever;
  // This includes the events before the stream was recognised, or before a member was known to need it.
  const LamportTime first{sent_.value - std::min(sent_.value - last_.value, kEventTimesMax) + 1};
  last_ = sent_;
  for (const MemberId id : context.members.nearby()) waiting_.try_emplace(id, Repair{first, last_});
  due_ = std::min(due_, context.after(kRepairStep));
}

bool RepairRounds::has_open_repair(MemberId member) const {
  return std::ranges::any_of(open_, [&](const auto& open) { return open.second.member == member; });
}

std::uint64_t RepairRounds::lag(Time now, LamportTime clock) const {
  std::uint64_t most = 0;
  const auto count = [&](LamportTime round_end) {
    // Beyond the events that members accept, waiting would save nothing. A round also covers the events before its
    // end.
    if (const std::uint64_t since = clock.value - round_end.value; since < kEventTimesMax)
      most = std::max(most, since + kEventTimesPerRound);
  };
  for (const auto& [member, repair] : waiting_) {
    if (!has_open_repair(member)) count(repair.round_end);
  }
  for (const auto& [stream, repair] : open_) {
    if (now - repair.opened_at < kRepairAwaited) count(repair.round_end);
  }
  return most;
}

MemberId RepairRounds::next_member() const {
  MemberId next;
  if (open_.size() >= kOpenRepairsMax) return next;
  for (const auto& [member, repair] : waiting_) {
    // A member that hangs must not take all streams.
    if (has_open_repair(member)) continue;
    if (!next.valid() || repair.round_end < waiting_.at(next).round_end) next = member;
  }
  return next;
}

void RepairRounds::on_time(Context& context, const RecentEvents& recent, LamportTime clock) {
  if (context.now.steady >= last_round_at_) begin_round(context);
  if (context.now.steady < due_) return;
  std::erase_if(waiting_, [&](const auto& entry) { return !takes_direct_events(context.members, entry.first); });
  if (const MemberId member = next_member(); member.valid()) {
    const Repair repair = waiting_.extract(member).mapped();
    wire::SerfPushPull list;
    list.event_time = clock;
    list.events = recent.answer({repair.first, {}}, kSerfEventBytesMax, context.config.limits.stream_bytes_max / 4);
    // A list must not overtake the packets, because it does not say which events may be coalesced.
    std::erase_if(list.events, [&](const wire::SerfEvents& slot) { return slot.time > last_; });
    if (!list.events.empty())
      open_.emplace(send_event_list(context, member, list),
                    OpenRepair{member, repair.round_end, context.now.steady});
  }
  due_ = waiting_.empty() ? kNever : context.after(kRepairStep);
}

}  // namespace hearsay::services
