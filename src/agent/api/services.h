// The HTTP interface of services: the catalogue of the cluster (services.cc), this agent's own instances
// (instances.cc), and targets for Prometheus (prometheus_targets.cc).
#pragma once

#include <boost/json/object.hpp>
#include <memory>
#include <vector>

#include "agent/api/route_group.h"
#include "agent/checks/local_services.h"
#include "hearsay/catalogue.h"

namespace hearsay::agent {

class ServicesApi : public RouteGroup {
 public:
  // Takes every notice of the node's services. ServiceChanged answers those who wait for it.
  virtual void on_notice(const ServiceReport& notice) = 0;
};

// Both must outlive it. Without `local`, requests about this agent's own instances are refused.
std::unique_ptr<ServicesApi> make_services_api(Cluster& cluster, LocalServices* local);

// Its parts.
std::vector<Route> instance_routes(Cluster& cluster, LocalServices* local);
std::vector<Route> prometheus_routes(Cluster& cluster);
// Answers another member that asks what the checks of this agent found.
void answer_checks(Cluster& cluster, const LocalServices& local, const ChecksAsked& asked);
// All instances of a service, without a copy.
std::shared_ptr<const std::vector<FoundInstance>> instances_of(const Cluster& cluster, const std::string& service);
// Whether it has the health and the tags that were asked for.
bool is_wanted(const FindInstances& find, const FoundInstance& instance);
boost::json::object found_view(const FoundInstance& instance);

}  // namespace hearsay::agent
