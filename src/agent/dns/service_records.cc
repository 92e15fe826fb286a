#include "agent/dns/service_records.h"

#include <algorithm>
#include <map>

#include "base/ascii.h"
#include "dns/name.h"

namespace hearsay::agent {
namespace {

// The target that stands before the domain: a name without the zero at its end.
std::string make_target(std::string_view name) {
  std::string target = dns::make_name(name);
  if (!target.empty()) target.pop_back();
  return target;
}

}  // namespace

std::uint16_t dns_weight(std::uint16_t weight) {
  return static_cast<std::uint16_t>(std::min<std::uint32_t>(weight * 256U, 65535));
}

ServiceRecords make_service_records(const ServiceView& service, const DnsZone& zone, bool only_passing) {
  ServiceRecords records;
  std::map<std::string, std::uint32_t> targets;
  std::map<std::pair<std::string, std::uint16_t>, std::uint32_t> places;
  std::map<Address, std::uint32_t> addresses;
  for (const FoundInstance& instance : service.instances) {
    if (instance.overall() > (only_passing ? Health::passing : Health::warning)) continue;
    InstanceRecord record;
    if (instance.address.empty()) {
      record.address = instance.member_address.machine();
      record.target = make_target(dns_name_of(instance.member, record.address, zone));
    } else if (const auto address = parse_address(instance.address, 0)) {
      record.address = address->machine();
      record.target = make_target(dns_name_of(record.address, zone));
    } else {
      record.target = dns::make_name(instance.address);
      record.inside = false;
    }
    if (record.target.empty() || (record.inside && !record.address.valid())) continue;
    record.port = instance.port;
    record.weight = dns_weight(instance.weight_now());
    for (const std::string& tag : instance.tags) record.tags.push_back(base::lower_case(tag));
    const auto number = static_cast<std::uint32_t>(records.instances.size());
    record.same_target = targets.try_emplace(record.target, number).first->second;
    record.same_place = places.try_emplace({record.target, record.port}, number).first->second;
    record.same_address = addresses.try_emplace(record.address, number).first->second;
    records.instances.push_back(std::move(record));
  }
  return records;
}

}  // namespace hearsay::agent
