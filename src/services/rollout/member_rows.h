// What operators see of each member. All of it comes from that member's own report, or from its absence.
#pragma once

#include "services/rollout/judge.h"
#include "services/rollout/queue.h"

namespace hearsay::services::rollout {

// Fills in Rollout::members and Rollout::other_stages. The verdict and the queue are those of Facts::shown().
void add_member_rows(const Facts& facts, const Queue& queue, Verdict& verdict);

}  // namespace hearsay::services::rollout
