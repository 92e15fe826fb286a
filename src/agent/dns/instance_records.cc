#include "agent/dns/instance_records.h"

#include <algorithm>
#include <map>
#include <numeric>

#include "agent/dns/directory.h"
#include "agent/member/datacenters.h"
#include "base/ascii.h"
#include "dns/name.h"

namespace hearsay::agent {
namespace {

// Such an address is meant for clients of the API. As an alias, it would lead to itself.
bool has_own_name_as_address(const FoundInstance& instance, const DnsZone& zone) {
  const std::string address = base::lower_case(instance.address);
  const std::string service = base::lower_case(instance.service);
  if (!address.starts_with(service + ".service.")) return false;
  const std::string name = dns::make_name(address);
  if (name.empty()) return false;
  const DnsLookup lookup = read_dns_name(name, zone);
  return lookup.kind == DnsLookup::Kind::service && lookup.name == service &&
         (lookup.datacenter.empty() || lookup.datacenter == datacenter_of(instance));
}

}  // namespace

DnsWeights::DnsWeights(std::span<const InstanceRecord* const> instances) {
  constexpr std::uint32_t kStepsMax = 255;
  std::uint32_t largest = 0;
  for (const InstanceRecord* instance : instances) largest = std::max<std::uint32_t>(largest, instance->weight);
  if (largest <= kStepsMax) return;
  std::uint32_t common = largest;
  for (const InstanceRecord* instance : instances) common = std::gcd(common, std::uint32_t{instance->weight});
  const std::uint32_t steps = largest / common;
  times_ = steps <= kStepsMax ? kStepsMax / steps * 256 : 65535;
  divisor_ = steps <= kStepsMax ? common : largest;
}

std::uint16_t DnsWeights::of(const InstanceRecord& instance) const {
  return static_cast<std::uint16_t>((instance.weight * times_ + divisor_ / 2) / divisor_);
}

ServiceRecords make_service_records(const ServiceView& service, const DnsZone& zone, bool only_passing,
                                    DnsDirectory& directory) {
  ServiceRecords records;
  std::map<std::string, std::uint32_t> targets;
  std::map<std::pair<std::string, std::uint16_t>, std::uint32_t> places;
  std::map<Address, std::uint32_t> addresses;
  for (const FoundInstance& instance : service.instances) {
    if (instance.overall() > (only_passing ? Health::passing : Health::warning)) continue;
    InstanceRecord record;
    record.datacenter = datacenter_of(instance);
    if (instance.address.empty() || has_own_name_as_address(instance, zone)) {
      record.address = instance.member_address.machine();
      record.target = directory.name_of(instance.member, record.address, record.datacenter);
    } else if (const auto address = parse_address(instance.address, 0)) {
      record.address = address->machine();
      record.target = dns_name_of(record.address, record.datacenter);
    } else {
      record.target = dns::make_name(instance.address);
      record.inside = false;
      DnsLookup alias = read_dns_name(base::lower_case(record.target), zone);
      if (alias.kind != DnsLookup::Kind::foreign)
        record.alias = std::make_shared<const DnsLookup>(std::move(alias));
    }
    if (record.target.empty() || (record.inside && !record.address.valid())) continue;
    record.port = instance.port;
    record.weight = instance.weight_now();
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
