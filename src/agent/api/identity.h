// /v1/identity and /v1/invitations: admits members, and revokes them.
#pragma once

#include "agent/api/router.h"
#include "agent/config/config.h"
#include "agent/member/cluster.h"

namespace hearsay::agent {

// `config` is the one in force. All must outlive the router.
void add_identity_routes(Router& router, Cluster& cluster, const AgentConfig& config);

}  // namespace hearsay::agent
