// The settings of services: [[service]], and where DNS and Consul's API are served.
#pragma once

#include <string>

#include "agent/config/config.h"
#include "agent/dns/dns_api.h"

namespace hearsay::agent {

settings::Field service_tables(std::vector<ServiceDefinition>& place);
// Those of [[service]] and those of `service_files`.
std::vector<ServiceDefinition> all_services(const AgentConfig& config);
// Reads `service_files`, checks the names for DNS, and warns of services and checks that cannot work.
void check_services(Loaded& loaded);

// The name of Consul's datacenter: the published value "dc", or else the zone, or else "dc1".
std::string datacenter_of(const AgentConfig& config);
// REQUIRES: config.dns
DnsOptions dns_options(const AgentConfig& config);

}  // namespace hearsay::agent
