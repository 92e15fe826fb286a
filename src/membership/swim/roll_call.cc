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

bool RollCall::call(Context& context, SeqNo seq, Called& one) {
  if (!context.members.contains(one.member) || !table::is_up(context.members.self_row().verdict)) return false;
  const table::Row& row = context.members.row(one.member);
  if (!table::is_up(row.verdict) || row.incarnation != one.incarnation.value || row.last_contact >= one.since)
    return false;
  const std::string_view name = context.members.name(one.member);
  const Duration timeout = context.config.swim.probe_timeout;
  if (one.pings < std::max<std::int64_t>(kCallsMin, context.config.crash.silence_max / timeout)) {
    ++one.pings;
    context.out.send_bare(component::direct_peer(context.members, one.member), component::ping(context, seq, name));
    return true;
  }
  table::Claim claim{table::DeadClaim{name, one.incarnation, context.config.name}, {}};
  claim.evidence.source = Evidence::Source::own_probe;
  claim.evidence.direct_probes = static_cast<std::uint8_t>(std::min(one.pings, 255u));
  claim.evidence.accuser = context.config.name;
  claim.evidence.silent_for = context.now.steady - one.since;
  context.submit(std::move(claim));
  return false;
}

void RollCall::on_time(Context& context) {
  for (auto one = called_.begin(); one != called_.end();)
    one = call(context, one->first, one->second) ? std::next(one) : called_.erase(one);
  context.members.zones().calls_roll = !called_.empty();
  round_ = called_.empty() ? kNever : context.after(context.config.swim.probe_timeout);
}

}  // namespace hearsay::swim
