// Signatures for leaves and prunes, in clusters in which some member lacks the permission to remove others. They
// let such a member pass on a removal that it could not have made. The rules are in trust/leaves.h.
//
// A signature counts until its subject announces a later join.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "membership/component/context.h"
#include "membership/trust/leaves.h"
#include "wire/prunes.h"

namespace hearsay::serf {

inline trust::Removal removal_of(const wire::LeaveIntent& leave) {
  return leave.prune ? trust::Removal::prune : trust::Removal::leave;
}

// What its proof covers.
Bytes signed_part(const wire::LeaveIntent& leave);

class SignedLeaves {
 public:
  // False: every member may remove others, so nothing is signed or checked.
  bool are_needed(const component::Context& context) const;

  // Keeps the signatures that count. REQUIRES: their subjects have not joined since.
  static void take(component::Context& context, const component::Origin& origin,
                   std::span<const wire::LeaveIntent> leaves);
  static void on_join(table::MemberTable& members, std::string_view name, LamportTime joined);
  bool believes(const component::Context& context, const component::Origin& origin, std::string_view name,
                trust::Removal removal) const;

  // Adds this node's signature, if it is needed and counts. Views of proofs are valid until the next change here.
  wire::LeaveIntent sign(const component::Context& context, wire::LeaveIntent leave) const;
  // What to tell others in place of a leave that this node believes: the signed one that it has, or else sign().
  wire::LeaveIntent to_tell(const component::Context& context, const wire::LeaveIntent& leave) const;
  // The signed leaves for a table with these prunes.
  std::vector<wire::LeaveIntent> for_table(const component::Context& context,
                                           std::span<const wire::Prune> prunes) const;

  // A leave that is not believed counts as an accusation, which any member may make. None: nothing has to change.
  std::optional<wire::Dead> as_accusation(const component::Context& context, const component::Origin& origin,
                                          const wire::Dead& dead) const;
  std::optional<wire::PushPull> with_accusations(const component::Context& context, const component::Origin& origin,
                                                 const wire::PushPull& table) const;

 private:
  struct Need {
    std::uint64_t records_version = 0;
    bool is_there = false;
  };
  mutable Need need_;
};

}  // namespace hearsay::serf
