#include "membership/swim/roll_call.h"

#include <algorithm>

#include "membership/component/own_facts.h"

namespace hearsay::swim {

using component::Context;

namespace {
constexpr std::int64_t kCallsMin = 4;
}  // namespace

void RollCall::on_outcome(Context& context, const component::Outcome& outcome) {
  if (!outcome.claim->unheard || outcome.what != MemberChange::What::joined ||
      !context.members.contains(outcome.member) || !context.members.zones().is_own(outcome.member))
    return;
  ++seq_.value;
  called_[seq_] = {outcome.member, outcome.held, context.now.steady};
  round_ = std::min(round_, context.now.steady);
  context.members.zones().calls_roll = true;
}

bool RollCall::on_message(Context& context, const component::Origin& origin, const wire::Ack& ack) {
  const auto found = called_.find(ack.seq);
  if (found == called_.end()) return false;
  const MemberId member = found->second.member;
  if (!context.members.contains(member) || !same_ip(origin.from, context.members.address(member))) return false;
  context.members.heard_from(member, context.now.steady);
  called_.erase(found);
  context.members.zones().calls_roll = !called_.empty();
  return true;
}

bool RollCall::call(Context& context, SeqNo seq, Called& called) {
  if (!context.members.contains(called.member) || !table::is_up(context.members.self_row().verdict)) return false;
  const table::Row& row = context.members.row(called.member);
  if (!table::is_up(row.verdict) || row.incarnation != called.incarnation.value || row.last_contact >= called.since)
    return false;
  const std::string_view name = context.members.name(called.member);
  const Duration timeout = context.config.swim.probe_timeout;
  if (called.pings < std::max<std::int64_t>(kCallsMin, context.config.crash.silence_max / timeout)) {
    ++called.pings;
    context.out.send_bare(component::direct_peer(context.members, called.member),
                          component::ping(context, seq, name));
    return true;
  }
  table::Claim claim{table::DeadClaim{name, called.incarnation, context.config.name}, {}};
  claim.evidence.source = Evidence::Source::own_probe;
  claim.evidence.direct_probes = static_cast<std::uint8_t>(std::min(called.pings, 255u));
  claim.evidence.accuser = context.config.name;
  claim.evidence.silent_for = context.now.steady - called.since;
  context.submit(std::move(claim));
  return false;
}

void RollCall::on_time(Context& context) {
  for (auto called = called_.begin(); called != called_.end();)
    called = call(context, called->first, called->second) ? std::next(called) : called_.erase(called);
  context.members.zones().calls_roll = !called_.empty();
  round_ = called_.empty() ? kNever : context.after(context.config.swim.probe_timeout);
}

}  // namespace hearsay::swim
