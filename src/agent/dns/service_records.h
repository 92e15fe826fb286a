// What the DNS answers about a service have in common, made once for each change of the service.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agent/dns/names.h"
#include "hearsay/catalogue.h"

namespace hearsay::agent {

// One healthy instance.
struct InstanceRecord {
  // The machine's name, in the form of messages. `inside`: it is followed by the domain that the client asked in.
  std::string target;
  bool inside = true;
  Address address;  // invalid if the instance has a host name of its own, which clients look up elsewhere
  std::uint16_t port = 0;
  std::uint16_t weight = 0;
  std::vector<std::string> tags;  // in lower case
  // The number of the first instance with the same place, target or address. Each is told once.
  std::uint32_t same_place = 0;  // target and port
  std::uint32_t same_target = 0;
  std::uint32_t same_address = 0;
};

struct ServiceRecords {
  std::vector<InstanceRecord> instances;
};

// HAProxy divides weights by 256 and rounds up, so each is multiplied by that.
std::uint16_t dns_weight(std::uint16_t weight);
// Leaves out critical instances, and with `only_passing` those with warnings.
ServiceRecords make_service_records(const ServiceView& service, const DnsZone& zone, bool only_passing);

}  // namespace hearsay::agent
