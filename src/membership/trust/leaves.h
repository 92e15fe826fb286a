// Whose word counts that a member has left, or is pruned (docs/decisions/0078).
#pragma once

#include <cstdint>

namespace hearsay::trust {

enum class Removal : std::uint8_t { leave, prune };

// The member that has signed a removal, or has sent it.
struct Remover {
  bool may_remove_members = false;  // its role has the permission "agent"
  bool is_subject = false;
};

constexpr bool may_remove(const Remover& remover, Removal removal) {
  return remover.may_remove_members || (remover.is_subject && removal == Removal::leave);
}

struct RemovalFacts {
  Removal removal = Removal::leave;
  Remover sender{};
  bool is_signed = false;  // this node holds a signature that counts for it
  bool subject_runs_old_release = false;
};

constexpr bool is_believed(const RemovalFacts& facts) {
  const bool cannot_be_signed = facts.subject_runs_old_release && facts.removal == Removal::leave;
  return facts.is_signed || may_remove(facts.sender, facts.removal) || cannot_be_signed;
}

}  // namespace hearsay::trust
