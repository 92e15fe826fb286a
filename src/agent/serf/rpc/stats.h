// What `serf info` prints.
#pragma once

#include "agent/config/config.h"
#include "hearsay/node.h"
#include "rpc/response.h"

namespace hearsay::agent::serf_rpc {

// Has all groups and keys that a Serf agent has.
rpc::StatGroups make_stats(const NodeInfo& info, const AgentConfig& config);

}  // namespace hearsay::agent::serf_rpc
