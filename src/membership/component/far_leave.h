// Ends a member of another zone for which that zone will give no verdict.
#pragma once

#include <string_view>

#include "membership/component/context.h"

namespace hearsay::component {

// Only its own zone can declare a member failed, so others say that it has left. If it runs, it refutes that.
// REQUIRES: `name` lasts until the end of this input, as claims only point to it. The table's copy is freed if the
// member is forgotten before that.
inline void declare_left(Context& context, std::string_view name, const Evidence& evidence) {
  const MemberId member = context.members.find(name);
  context.submit({table::DeadClaim{name, Incarnation{context.members.row(member).incarnation}, name}, evidence});
}

}  // namespace hearsay::component
