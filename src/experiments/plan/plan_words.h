// A plan as the arguments of `hearsay sim cluster` and `hearsay sim replay`.
#pragma once

#include <string>

#include "sim/cluster/plan.h"

namespace hearsay::experiments {

// Quoted for a shell.
std::string plan_words(const sim::ClusterPlan& plan);

}  // namespace hearsay::experiments
