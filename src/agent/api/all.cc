#include "agent/api/route_group.h"

namespace hearsay::agent {

std::unique_ptr<RouteGroup> make_members_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_zones_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_keys_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_state_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_events_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_queries_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_rtt_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_ring_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_aggregates_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_leader_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_elections_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_kv_api(Cluster& cluster);
std::unique_ptr<RouteGroup> make_kv_history_api(Cluster& cluster);

std::vector<std::unique_ptr<RouteGroup>> all_route_groups(Cluster& cluster) {
  std::vector<std::unique_ptr<RouteGroup>> all;
  all.push_back(make_members_api(cluster));
  all.push_back(make_zones_api(cluster));
  all.push_back(make_keys_api(cluster));
  all.push_back(make_state_api(cluster));
  all.push_back(make_events_api(cluster));
  all.push_back(make_queries_api(cluster));
  all.push_back(make_rtt_api(cluster));
  all.push_back(make_ring_api(cluster));
  all.push_back(make_aggregates_api(cluster));
  all.push_back(make_leader_api(cluster));
  all.push_back(make_elections_api(cluster));
  all.push_back(make_kv_api(cluster));
  all.push_back(make_kv_history_api(cluster));
  return all;
}

}  // namespace hearsay::agent
