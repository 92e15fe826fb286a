#include "membership/crash/restarts.h"

namespace hearsay::crash {

using component::Context;
using component::Origin;

namespace {

void submit(Context& context, MemberId member, std::uint64_t began, Evidence evidence) {
  table::Claim claim{table::NewLifeClaim{context.members.name(member), began}, std::move(evidence)};
  if (context.submit(std::move(claim)).accepted()) context.counters.add(Count::restarts);
}

}  // namespace

void Restarts::on_message(Context& context, const Origin& origin, const wire::HailAnswer& answer) {
  const MemberId member = context.members.find(answer.sender);
  if (!member.valid() || answer.began == 0 || !same_place(context.members.address(member), origin.from)) return;
  if (!table::is_up(context.members.row(member).verdict)) return;
  const auto [known, is_first] = began_.try_emplace(member.index, answer.began);
  if (is_first || answer.began <= known->second) return;
  known->second = answer.began;
  Evidence evidence;
  evidence.source = Evidence::Source::first_hand;
  evidence.heard_from = origin.from;
  submit(context, member, answer.began, std::move(evidence));
}

void Restarts::on_message(Context& context, const Origin& origin, const wire::NewLife& told) {
  if (!component::vouches(context, origin)) return context.counters.add(Count::dropped_unexpected);
  const MemberId member = context.members.find(told.subject);
  if (!member.valid() || context.members.is_self(member) || context.members.is_far(member)) return;
  if (!table::is_up(context.members.row(member).verdict)) return;
  std::uint64_t& known = began_[member.index];
  if (told.began <= known) return;
  known = told.began;
  Evidence evidence;
  evidence.source = Evidence::Source::gossip;
  evidence.accuser = told.prober;
  evidence.heard_from = origin.from;
  submit(context, member, told.began, std::move(evidence));
}

std::uint64_t Restarts::last_start(MemberId member) const {
  const auto known = began_.find(member.index);
  return known == began_.end() ? 0 : known->second;
}

void Restarts::on_outcome(Context& context, const component::Outcome& outcome) {
  const bool is_up =
      context.members.contains(outcome.member) && table::is_up(context.members.row(outcome.member).verdict);
  if (!is_up) began_.erase(outcome.member.index);
  if (is_up && outcome.new_run) submit(context, outcome.member, 0, outcome.claim->evidence);
}

}  // namespace hearsay::crash
