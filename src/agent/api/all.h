// The routes that need nothing but the cluster. Each group has its file in this folder.
#pragma once

#include "agent/api/router.h"
#include "agent/member/cluster.h"

namespace hearsay::agent {

class LimitedQueries;

// Calls all of the following. The cluster must outlive the router.
void add_cluster_routes(Router& router, Cluster& cluster);

void add_member_routes(Router& router, Cluster& cluster);
void add_zone_routes(Router& router, Cluster& cluster);
void add_key_routes(Router& router, Cluster& cluster);
void add_state_routes(Router& router, Cluster& cluster);
void add_event_routes(Router& router, Cluster& cluster);
void add_query_routes(Router& router, Cluster& cluster);
void add_rtt_routes(Router& router, Cluster& cluster);
void add_ring_routes(Router& router, Cluster& cluster);
void add_aggregate_routes(Router& router, Cluster& cluster);
void add_leader_routes(Router& router, Cluster& cluster);
void add_kv_routes(Router& router, Cluster& cluster, LimitedQueries& queries);
void add_kv_history_routes(Router& router, Cluster& cluster);
void add_rollout_routes(Router& router, Cluster& cluster);
void add_rollout_holders_route(Router& router, LimitedQueries& queries);
void add_prometheus_routes(Router& router, Cluster& cluster);

}  // namespace hearsay::agent
