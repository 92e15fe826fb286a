// The settings of services: [[service]], and where DNS and Consul's API are served.
#pragma once

#include <string>

#include "agent/dns/dns_api.h"
#include "agent/setting_kinds.h"

namespace hearsay::agent {

// The services come as JSON texts, because their tables hold more than texts (agent/config_file).
Read read_services(AgentConfig& config, const Given& given);
std::string show_services(const AgentConfig& config);
Setting critical_machine_checks_setting();
// About what cannot work, but must not keep the agent from starting.
void warn_about_services(Loaded& loaded);

// The name of Consul's datacenter: the published value "dc", or else the zone, or else "dc1".
std::string datacenter_of(const AgentConfig& config);
// REQUIRES: config.dns
DnsOptions dns_options(const AgentConfig& config);

}  // namespace hearsay::agent
