// Ends a member of another zone for which that zone will give no verdict.
#pragma once

#include <string_view>

#include "membership/component/context.h"

namespace hearsay::component {

// Only its own zone can declare a member failed, so others say that it has left. If it runs, it refutes that.
inline void declare_left(Context& context, std::string_view name, const Evidence& evidence) {
  const MemberId member = context.members.find(name);
  context.submit({table::DeadClaim{name, Incarnation{context.members.row(member).incarnation}, name}, evidence});
}

// The same, because this node has waited long enough for that verdict.
inline void give_up_on(Context& context, MemberId member) {
  Evidence evidence;
  evidence.source = Evidence::Source::own_timer;
  declare_left(context, context.members.name(member), evidence);
}

}  // namespace hearsay::component
