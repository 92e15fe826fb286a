// The HTTP interface of services: the catalogue of the cluster (services.cc), this agent's own instances
// (instances.cc), and targets for Prometheus (prometheus_targets.cc).
#pragma once

#include <memory>
#include <vector>

#include "agent/api/router.h"
#include "agent/checks/local_services.h"
#include "agent/member/cluster.h"
#include "hearsay/catalogue.h"

namespace hearsay::agent {

// Returns a function that takes every notice, and answers those who wait for a change of a service.
std::function<void(const Notice&)> add_catalogue_routes(Router& router, Cluster& cluster);
void add_instance_routes(Router& router, Cluster& cluster, LocalServices& local);

// Answers another member that asks what the checks of this agent found.
void answer_checks(Cluster& cluster, const LocalServices& local, const ChecksAsked& asked);
// All instances of a service, without a copy.
std::shared_ptr<const std::vector<FoundInstance>> instances_of(const Cluster& cluster, const std::string& service);
// Whether it has the health and the tags that were asked for.
bool is_wanted(const FindInstances& find, const FoundInstance& instance);
api::InstanceDetails details_view(const FoundInstance& instance);

}  // namespace hearsay::agent
