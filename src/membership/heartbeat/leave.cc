#include "membership/heartbeat/leave.h"

#include <algorithm>

#include "membership/component/introductions.h"
#include "membership/component/own_facts.h"

namespace hearsay::heartbeat {

using component::Context;

void Leave::on_command(Context& context, CommandId command) {
  if (!leavers_.add(context, command) || running()) return;
  if (!table::is_up(context.members.self_row().verdict)) return leavers_.tell(context);
  next_ = context.now.steady;
  awaits_join_until_ = context.after(kLeaveJoinWait);
  rounds_ = 0;
  leavers_.begin(context);
  heartbeats_->beat(context);  // the last one, so that the leave is newer than all other news of us
  component::announce_departure(context);
}

void Leave::on_time(Context& context) {
  if (context.now.steady < next_) return;
  cycle_.pick(context.members, context.now.steady, rng_,
              std::max<std::size_t>(kLeaveFanoutMin, context.config.heartbeat.fanout), picked_);
  for (std::size_t place = 0; place < picked_.size(); ++place) {
    const MemberId id = picked_[place];
    wire::Heartbeat& last = heartbeats_->begin(context, wire::HearsayType::echo);
    last.entries.push_back(heartbeats_->entry(context, context.members.self(), false));
    // Newcomers that know only this node would never find each other.
    const MemberId next = picked_[(place + 1) % picked_.size()];
    if (next != id && context.now.steady - context.members.row(next).status_since < component::kNewcomerAge)
      last.entries.push_back(heartbeats_->entry(context, next, true));
    context.out.send(component::Peer{context.members.address(id), true, broadcast::Audience::hearsay}, last);
  }
  if (!picked_.empty()) ++rounds_;
  const bool awaits_join = is_joining_() && context.now.steady < awaits_join_until_;
  const bool enough = rounds_ >= (leavers_.is_heard(context) ? kLeaveRounds : kLeaveRoundsMax);
  if (picked_.empty() ? awaits_join : !enough) {
    next_ = context.after(std::min<Duration>(context.config.heartbeat.interval, std::chrono::milliseconds(200)));
    return;
  }
  next_ = kNever;
  leavers_.tell(context);
}

}  // namespace hearsay::heartbeat
