#include "membership/serf/leave.h"

#include <algorithm>

#include "membership/component/own_facts.h"

namespace hearsay::serf {

using component::Context;

void Leave::on_command(Context& context, CommandId command) {
  if (!leavers_.add(context, command) || running()) return;
  if (!table::is_up(context.members.self_row().verdict)) {
    finish(context);
    return;
  }
  leavers_.begin(context);
  intents_->announce_leave(context);
  enter(context, Phase::intent);
}

void Leave::enter(Context& context, Phase phase) {
  phase_ = phase;
  const auto& serf = context.config.serf;
  deadline_ = context.after(phase == Phase::settle ? serf.leave_propagate_delay : serf.broadcast_timeout);
  next_ =
      phase == Phase::settle ? deadline_ : std::min(deadline_, context.after(context.config.swim.gossip_interval));
}

// True if nobody else is up.
bool Leave::told(const Context& context) const {
  if (context.members.up() <= (table::is_up(context.members.self_row().verdict) ? 1u : 0u)) return true;
  // While we are a member, others answer. Without any answer, we continue until the deadline.
  if (phase_ == Phase::intent && !leavers_.is_heard(context)) return false;
  const auto rumor_class =
      phase_ == Phase::intent ? broadcast::RumorClass::intent : broadcast::RumorClass::departure;
  return !context.rumors.pending(rumor_class, context.config.name);
}

void Leave::on_time(Context& context) {
  if (context.now.steady < next_) return;
  if (phase_ != Phase::settle && context.now.steady < deadline_ && !told(context)) {
    next_ = std::min(deadline_, context.after(context.config.swim.gossip_interval));
    return;
  }
  switch (phase_) {
    case Phase::none:
      break;
    case Phase::intent: {
      component::announce_departure(context);
      enter(context, Phase::dead);
      break;
    }
    case Phase::dead:
      enter(context, Phase::settle);
      break;
    case Phase::settle:
      finish(context);
      break;
  }
}

void Leave::finish(Context& context) {
  phase_ = Phase::none;
  next_ = deadline_ = kNever;
  leavers_.tell(context);
}

}  // namespace hearsay::serf
