// A node that restarts drops the saved peers that another member does not know (membership/join/former.h). But a
// member that is new, has lost its disk or was down may never have known them. One of them may have the only record
// of a halt. So rollouts keep missing such a peer until somebody says that it has left, and save its name, or a
// further restart would end the wait. Peers that this node has seen fail have not outlived it, and do not count.
#pragma once

#include "services/rollout/facts.h"
#include "services/rollout/former_participants.h"
#include "services/service.h"

namespace hearsay::services::rollout {

// Fills in Facts::unheard_peers, which this run has not heard, and Facts::dropped_peers, which the table lacks as
// well. Both are empty unless a version without a plan is older than this run; a plan names such members itself.
void find_unheard_peers(const component::Context& context, FormerParticipants& former, Facts& facts);

}  // namespace hearsay::services::rollout
