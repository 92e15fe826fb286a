// What the DNS answers about a service have in common, made once for each change of the service.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "agent/dns/names.h"
#include "hearsay/catalogue.h"

namespace hearsay::agent {

class DnsDirectory;

// One healthy instance.
struct InstanceRecord {
  // The machine's name, in the form of messages. `inside`: it is followed by the domain that the client asked in.
  std::string target;
  bool inside = true;
  Address address;                         // invalid if the instance has a host name of its own
  std::shared_ptr<const DnsLookup> alias;  // what that host name means, if it is in one of our domains
  std::string datacenter;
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

// Converts the weights of the instances in one answer, and keeps their proportions. HAProxy divides weights by 256
// and rounds up, so they become multiples of 256 whenever that is possible. Only 0 becomes 0.
class DnsWeights {
 public:
  explicit DnsWeights(std::span<const InstanceRecord* const> instances);
  std::uint16_t of(const InstanceRecord& instance) const;

 private:
  std::uint32_t times_ = 256;
  std::uint32_t divisor_ = 1;
};

// Leaves out critical instances, and with `only_passing` those with warnings. The result points into `zone`.
ServiceRecords make_service_records(const ServiceView& service, const DnsZone& zone, bool only_passing,
                                    DnsDirectory& directory);

}  // namespace hearsay::agent
