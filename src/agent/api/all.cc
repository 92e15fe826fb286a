#include "agent/api/service_api.h"

namespace hearsay::agent {

std::unique_ptr<ServiceApi> make_members_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_zones_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_keys_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_state_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_events_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_queries_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_rtt_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_ring_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_aggregates_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_leader_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_elections_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_kv_api(Cluster& cluster);
std::unique_ptr<ServiceApi> make_kv_history_api(Cluster& cluster);

std::vector<std::unique_ptr<ServiceApi>> all_apis(Cluster& cluster) {
  std::vector<std::unique_ptr<ServiceApi>> all;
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
