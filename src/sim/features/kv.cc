#include "sim/agents.h"

namespace hearsay::sim {

std::unique_ptr<Feature> kv_feature(Agents& agents) { return std::make_unique<Feature>(agents); }

}  // namespace hearsay::sim
