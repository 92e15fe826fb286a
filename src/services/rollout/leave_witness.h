// Tells a member's own leave from one that others have declared. Both are the same message: an operator sends it,
// and so does a node that finds the name or address in new hands, or gives up on a member of another zone.
#pragma once

#include "membership/component/context.h"

namespace hearsay::services::rollout {

// The table shows this ephemeral member as left only because another node has forgotten it first. It may be cut
// off.
bool is_only_forgotten(const table::MemberTable& members, MemberId id);

// By the table alone, which also shows a forced leave like this.
bool has_left_or_shut_down(const table::MemberTable& members, MemberId id);

// Another member that is alive has come to its address after this time.
bool is_address_taken(const table::MemberTable& members, MemberId id, Time after = Time::min());

// What this node has seen of one member since that was last alive.
class LeaveWitness {
 public:
  // Both are needed, because the table may already be further than an outcome.
  void on_outcome(const component::Outcome& outcome);
  void on_row(const table::Row& row);
  // It is shown as left, and another member has its address.
  void on_displaced() { has_fallen_silent_ = true; }

  bool has_left_in_order(const component::Context& context, MemberId id) const;

 private:
  bool has_fallen_silent_ = false;
  bool is_leave_expected_ = false;  // it has announced its leave while it was alive, or it is revoked
};

}  // namespace hearsay::services::rollout
