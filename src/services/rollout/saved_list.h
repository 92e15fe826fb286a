// Which participants a node saves, so that it counts the same members after a restart (former_participants.h).
#pragma once

#include <vector>

#include "services/rollout/facts.h"

namespace hearsay::services::rollout {

// Appends those that have reported. `saved` has the former participants already. `age`: of the facts.
void append_to_saved_list(const Facts& facts, Duration age, WallTime now, std::vector<RolloutParticipant>& saved);
// Appends Facts::unheard_peers, except those of earlier runs, which `saved` has already.
void append_unheard_peers(const Facts& facts, std::vector<RolloutParticipant>& saved);

}  // namespace hearsay::services::rollout
