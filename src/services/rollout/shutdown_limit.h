// How many members may shut down during their trial before the version is blamed for that.
// REQUIRES for all: the present version has a plan, and `queue` is its planned_queue().
#pragma once

#include "services/rollout/queue.h"

namespace hearsay::services::rollout {

std::size_t shutdowns_allowed(const Facts& facts, const Queue& queue);
// The same for a group that has lost this many members in their trial, and is still in its first stage.
std::size_t shutdowns_allowed_in_group(const Facts& facts, const Queue& queue, std::size_t interrupted);
// The size of that stage. See Plan::largest_stage.
std::size_t largest_stage_reached(const Facts& facts, const Queue& queue);

}  // namespace hearsay::services::rollout
