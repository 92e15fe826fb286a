#include "membership/join/reap.h"

namespace hearsay::join {

using component::Context;
using component::Outcome;

void Reap::on_outcome(Context& context, const Outcome& outcome) {
  if (!outcome.accepted()) return;
  if (!context.members.contains(outcome.member) || table::is_up(outcome.verdict)) {
    forget_.cancel(outcome.member);
    return;
  }
  if (context.members.is_self(outcome.member) || outcome.before == outcome.after) return;
  const auto& serf = context.config.serf;
  forget_.set(outcome.member,
              context.after(outcome.after == Status::left ? serf.tombstone_timeout : serf.forget_after));
}

void Reap::on_time(Context& context) {
  while (const auto due = forget_.take_due(context.now.steady)) {
    if (!context.members.contains(*due)) continue;
    table::Claim claim{table::ForgetClaim{std::string(context.members.name(*due))}, {}};
    claim.evidence.source = Evidence::Source::own_timer;
    context.submit(std::move(claim));
  }
}

}  // namespace hearsay::join
