#include "agent/api/all.h"

#include "agent/api/limited_queries.h"

namespace hearsay::agent {

void add_cluster_routes(Router& router, Cluster& cluster) {
  for (const auto add :
       {&add_member_routes, &add_zone_routes, &add_key_routes, &add_state_routes, &add_event_routes,
        &add_query_routes, &add_rtt_routes, &add_ring_routes, &add_aggregate_routes, &add_leader_routes,
        &add_kv_history_routes, &add_rollout_routes, &add_prometheus_routes})
    add(router, cluster);
  LimitedQueries& queries_of_readers = router.own<LimitedQueries>(cluster);
  add_kv_routes(router, cluster, queries_of_readers);
  add_rollout_holders_route(router, queries_of_readers);
}

}  // namespace hearsay::agent
