// The member that an outcome is about may be forgotten by the time that a component sees the outcome: by this very
// claim, or by a later one of the same input. Then its id must not be given to the table any more.
#pragma once

#include <string_view>
#include <variant>

#include "membership/component/context.h"

namespace hearsay::component {

// The member has been forgotten since this outcome. The outcome that says so follows.
inline bool is_overtaken(const Context& context, const Outcome& outcome) {
  return outcome.member.valid() && !context.members.contains(outcome.member) &&
         !std::holds_alternative<table::ForgetClaim>(outcome.claim->body);
}

// The member's name, also if this outcome forgets it. Empty if there is no such member.
inline std::string_view subject_of(const Context& context, const Outcome& outcome) {
  if (const auto* forget = std::get_if<table::ForgetClaim>(&outcome.claim->body)) return forget->name;
  return context.members.contains(outcome.member) ? context.members.name(outcome.member) : std::string_view();
}

}  // namespace hearsay::component
