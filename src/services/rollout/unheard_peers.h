// A node that restarts drops the saved peers that a running member does not know (membership/join/former.h). But a
// member that is new, or has lost its disk, has never known those that were down already. One of them may have the
// only record of a halt, so a second restart must not end the wait for it. Therefore a node saves the peers that it
// has not heard since its start, and keeps missing them after the next one.
#pragma once

#include "services/rollout/facts.h"
#include "services/rollout/former_participants.h"
#include "services/service.h"

namespace hearsay::services::rollout {

// Fills in Facts::unheard_peers, which this run misses, and Facts::dropped_peers, which an earlier run has missed
// and the table lacks now. Both are empty unless a version without a plan is older than this run; a plan names such
// members itself.
void find_unheard_peers(const component::Context& context, FormerParticipants& former, Facts& facts);

}  // namespace hearsay::services::rollout
