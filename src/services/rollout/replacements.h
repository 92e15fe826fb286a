// A new machine takes the place of one that is down or suspect. Otherwise those that an autoscaler has switched off
// would pile up, until the living ones are less than half.
//
// A plan counts each member that any node counts, so all nodes must pick the same one. They pick by name, because
// they notice failures in different orders.
#pragma once

#include "services/rollout/former_participants.h"
#include "services/rollout/own_view.h"

namespace hearsay::services::rollout {

// Called with the first report that this node gets of a member. That one takes its own former place, the place of
// another member, or an additional one.
void take_place(const Context& context, Facts& facts, FormerParticipants& former, const std::string& name,
                const Report& report);

// The members of the present plan. Machines that came after its first edition take the places of those that this
// node knows only from the plan. These may be trying that version, so this concerns only the next one.
std::set<std::string> planned_and_not_replaced(const Facts& facts);

// To a node that has just started, all members look new. So it follows the peer that has answered its census.
// `listed`: whom that peer counts. `is_complete`: any other member has stopped counting there.
void adopt_replacements(const Context& context, Facts& facts, FormerParticipants& former,
                        const FormerParticipants::LastUp& listed, bool is_complete);

}  // namespace hearsay::services::rollout
