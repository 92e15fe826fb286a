#include "agent/dns/resolution.h"

#include <algorithm>
#include <utility>

#include "base/ascii.h"

namespace hearsay::agent {
namespace {

// Beyond these limits an alias comes without its addresses. Work is counted in instances that were looked at.
constexpr std::size_t kAliasesMax = 8;
constexpr std::size_t kAliasWorkMax = 100'000;
constexpr std::size_t kWorkOfLookup = 30;

}  // namespace

template <class Matches>
DnsResolution::Instances DnsResolution::instances_with(const DnsLookup& service, Matches matches) {
  work_ += kWorkOfLookup;
  const auto datacenter = directory_.pick_datacenter(service.datacenter);
  const auto records = datacenter ? directory_.service(service.name) : nullptr;
  Instances found;
  if (!records) return found;
  services_.push_back(records);
  work_ += records->instances.size();
  for (const InstanceRecord& instance : records->instances) {
    if (!datacenter->empty() && instance.datacenter != *datacenter) continue;
    if (service.tag.empty() || std::ranges::any_of(instance.tags, matches)) found.push_back(&instance);
  }
  return found;
}

DnsResolution::Instances DnsResolution::pick_instances(const DnsLookup& service) {
  Instances picked = instances_with(service, [&](const std::string& tag) { return tag == service.tag; });
  rng_.shuffle(std::span(picked));
  return picked;
}

bool DnsResolution::has_tag_below(const DnsLookup& service) {
  const std::string end = '.' + service.tag;
  return !service.tag.empty() &&
         !instances_with(service, [&](const std::string& tag) { return tag.ends_with(end); }).empty();
}

std::optional<DnsAddresses> DnsResolution::resolve(const DnsLookup& name) {
  if (name.kind == DnsLookup::Kind::service) return resolve_service(name);
  const auto datacenter = directory_.pick_datacenter(name.datacenter);
  if (!datacenter) return std::nullopt;
  if (name.kind == DnsLookup::Kind::address) return DnsAddresses{{}, {name.address}};
  const DnsMember* member = nullptr;
  if (name.kind == DnsLookup::Kind::member) member = directory_.member(name.name, *datacenter);
  if (name.kind == DnsLookup::Kind::name_server) {
    for (const DnsMember* self : directory_.some_members(0)) member = self;
  }
  if (member == nullptr) return std::nullopt;
  return DnsAddresses{{}, {member->address.machine()}};
}

std::optional<DnsAddresses> DnsResolution::resolve_service(const DnsLookup& service) {
  const auto is_same = [&](const DnsLookup* other) {
    return other->name == service.name && other->tag == service.tag && other->datacenter == service.datacenter;
  };
  ++work_;
  if (std::ranges::any_of(path_, is_same)) return std::nullopt;
  const Instances picked = pick_instances(service);
  if (picked.empty()) return std::nullopt;
  DnsAddresses own;
  std::vector<bool> seen(services_.back()->instances.size());
  for (const InstanceRecord* instance : picked) {
    if (!instance->address.valid() || seen[instance->same_address]) continue;
    seen[instance->same_address] = true;
    own.addresses.push_back(instance->address);
  }
  // An alias must be the only record of its name.
  if (!own.addresses.empty()) return own;
  std::optional<DnsAddresses> best;
  path_.push_back(&service);
  for (const InstanceRecord* instance : picked) {
    auto there = follow(*instance);
    if (!there) continue;
    best = std::move(there);
    if (!best->addresses.empty() || best->wait || outside_ == Outside::stop || work_ > kAliasWorkMax) break;
  }
  path_.pop_back();
  return best;
}

std::optional<DnsAddresses> DnsResolution::follow(const InstanceRecord& instance) {
  std::optional<DnsAddresses> there = DnsAddresses{};
  if (instance.alias) {
    const bool is_costly = instance.alias->kind == DnsLookup::Kind::service;
    if (!is_costly || (path_.size() <= kAliasesMax && work_ <= kAliasWorkMax)) there = resolve(*instance.alias);
  } else if (outside_ != Outside::stop) {
    work_ += kWorkOfLookup;
    OutsideAddresses found = directory_.outside(base::lower_case(instance.target), outside_ == Outside::look_up);
    there = DnsAddresses{{}, std::move(found.addresses), std::move(found.wait)};
  }
  if (there) there->aliases.insert(there->aliases.begin(), instance.target);
  return there;
}

}  // namespace hearsay::agent
