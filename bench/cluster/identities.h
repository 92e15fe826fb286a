// Identities for the nodes of a benchmark.
#pragma once

#include <vector>
#include "cluster/cluster.h"

namespace hearsay::bench {

// The identity files of a cluster that requires them. Node 0 is the admitter.
std::vector<Bytes> make_identities(std::size_t nodes);

}  // namespace hearsay::bench
