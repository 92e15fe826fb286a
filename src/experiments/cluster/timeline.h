// How every node saw one member over time.
#pragma once

#include <string>

#include "experiments/cluster/cluster_report.h"

namespace hearsay::experiments {

// A heading and a plot, with one row for each node, or for a group of nodes if there are many. The nodes that
// first showed the member as failed (otherwise as suspect) are at the top.
std::string timeline_html(const sim::Story& story, const ClusterRun& run);

}  // namespace hearsay::experiments
