#include "services/rollout/leave_witness.h"

#include "membership/component/ephemeral.h"
#include "services/rollout/own_view.h"

namespace hearsay::services::rollout {

bool is_only_forgotten(const table::MemberTable& members, MemberId id) {
  const table::Row& row = members.row(id);
  if (table::is_up(row.verdict)) return false;
  const bool is_pruned = members.prunes().time_of(members.name(id)).has_value();
  // Another zone answers a prune with a leave, which may arrive here first. A forced leave comes with an intent.
  const bool is_left_unannounced = row.verdict == table::Verdict::left && row.intent != table::Intent::leaving;
  return (is_pruned || (is_left_unannounced && members.zones().is_on())) && component::is_ephemeral(members, id);
}

bool has_left_or_shut_down(const table::MemberTable& members, MemberId id) {
  if (!id.valid()) return false;
  const bool has_left = table::is_leaving_or_left(members.row(id)) && !is_only_forgotten(members, id);
  return has_left || members.has_said_farewell(id);
}

bool is_address_taken(const table::MemberTable& members, MemberId id, Time after) {
  if (members.is_self(id) || !members.shares_place(id)) return false;
  bool is_taken = false;
  members.for_each_at(members.address(id), [&](MemberId other) {
    if (other != id && is_seen(members, other) && members.row(other).status_since > after) is_taken = true;
  });
  return is_taken;
}

void LeaveWitness::on_outcome(const component::Outcome& outcome) {
  const table::Claim& claim = *outcome.claim;
  if (outcome.after == Status::failed || claim.evidence.source == Evidence::Source::moved)
    has_fallen_silent_ = true;
  if (const auto* intent = std::get_if<table::IntentClaim>(&claim.body); intent && outcome.after == Status::leaving)
    is_leave_expected_ = !intent->prune;
  // Each node removes a revoked member by itself, and no longer listens to it.
  if (claim.kind == table::Claim::Kind::known && claim.evidence.source == Evidence::Source::command)
    is_leave_expected_ = true;
}

void LeaveWitness::on_row(const table::Row& row) {
  const Status status = table::status_of(row);
  if (status == Status::suspect) has_fallen_silent_ = true;
  if (row.verdict == table::Verdict::alive) has_fallen_silent_ = false;
  if (status == Status::alive) is_leave_expected_ = false;
}

bool LeaveWitness::has_left_in_order(const component::Context& context, MemberId id) const {
  if (context.members.row(id).verdict != table::Verdict::left || has_fallen_silent_) return false;
  // The heartbeat protocol has no intents. It has no zones either, so whoever declares a leave has missed the
  // member.
  return is_leave_expected_ || context.config.family == Family::heartbeat;
}

}  // namespace hearsay::services::rollout
