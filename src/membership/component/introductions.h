// Whom a node introduces to whom when it shuts down.
//
// A seed may be the only member that knows of a newcomer, and its gossip ends with its process. The others would
// then shut down without a farewell to the newcomer, and without handing their writes over to it. A leave needs
// none of this, because it gossips for seconds.
#pragma once

#include <vector>

#include "membership/component/context.h"

namespace hearsay::component {

// For so long after its join, the others may not have heard of a member.
inline constexpr Duration kNewcomerAge = std::chrono::seconds(5);

struct Introductions {
  std::vector<MemberId> newcomers;
  std::vector<MemberId> listeners;  // newcomers may be among them
};
Introductions pick_introductions(const Context& context);

}  // namespace hearsay::component
