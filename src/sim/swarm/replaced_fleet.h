// The swarm's plans in which an autoscaler never stops replacing machines, so that none lives as long as a rollout.
#pragma once

#include "sim/swarm/drawing.h"

namespace hearsay::sim {

// Completes a plan that has its agents and its network. It has no accident, so a good version must pass its stages
// while the replacement continues.
ClusterPlan with_steady_replacement(base::Rng rng, ClusterPlan plan);

}  // namespace hearsay::sim
