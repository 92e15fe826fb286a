// Agents without a sync take no turns. But while all participants are away, they give the version to new machines,
// and record what happens to those. So the plan names them, and participants that return wait for those that may
// have kept running (Queue::missed_bystanders).
#pragma once

#include <functional>

#include "services/rollout/facts.h"
#include "services/rollout/former_participants.h"
#include "services/service.h"

namespace hearsay::services::rollout {

// NodeState::life of the member with this name; 0: this node has no values of it.
using ReadLife = std::function<std::uint32_t(const std::string&)>;

// Fills in Facts::bystanders. REQUIRES: Facts::members and the records are up to date.
void find_bystanders(const component::Context& context, const FormerParticipants& former, const ReadLife& life_of,
                     Facts& facts);

}  // namespace hearsay::services::rollout
