#include "agent/api/all.h"

namespace hearsay::agent {

void add_cluster_routes(Router& router, Cluster& cluster) {
  for (const auto add :
       {&add_member_routes, &add_zone_routes, &add_key_routes, &add_state_routes, &add_event_routes,
        &add_query_routes, &add_rtt_routes, &add_ring_routes, &add_aggregate_routes, &add_leader_routes,
        &add_kv_routes, &add_kv_history_routes, &add_rollout_routes, &add_prometheus_routes})
    add(router, cluster);
}

}  // namespace hearsay::agent
