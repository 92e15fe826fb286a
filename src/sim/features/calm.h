// Which of a plan's faults may explain that something was slow, or got no answer.
#pragma once

#include <vector>

#include "sim/cluster/plan.h"

namespace hearsay::sim {

// For this long after a fault, nodes may still be catching up.
inline constexpr Duration kAftermath = std::chrono::seconds(10);

// The faults that may affect messages between `since` and `at`.
std::vector<Fault> faults_between(const ClusterPlan& plan, Duration since, Duration at);
// Whether the network loses messages or connections all the time.
bool is_lossy(const ClusterPlan& plan);
// Whether the timers and saves of this node wait behind its other inputs.
bool is_slow(const ClusterPlan& plan, Place place, Duration at);
inline bool is_calm(const ClusterPlan& plan, Duration since, Duration at) {
  return !is_lossy(plan) && faults_between(plan, since, at).empty();
}

}  // namespace hearsay::sim
