#include "agent/dns/cluster_directory.h"

#include <algorithm>

#include "agent/checks/consul_names.h"
#include "base/ascii.h"
#include "hearsay/state.h"

namespace hearsay::agent {
namespace {

// These bound the work for one question about an address.
constexpr std::size_t kUnindexedMax = 4;
constexpr std::size_t kServicesAtMax = 8;

bool is_up(const Member& member) { return member.status == Status::alive || member.status == Status::suspect; }

}  // namespace

void ClusterDirectory::DottedNames::count(const std::string& group, const std::string& name, bool adds) {
  if (!name.contains('.')) return;
  std::pair entry(group, std::string(name.rbegin(), name.rend()));
  if (adds) {
    names_.insert(std::move(entry));
  } else {
    names_.erase(names_.find(entry));
  }
}

bool ClusterDirectory::DottedNames::has_below(const std::string& group, const std::string& name) const {
  const std::string end = std::string(name.rbegin(), name.rend()) + '.';
  const auto first = names_.lower_bound({group, end});
  return first != names_.end() && first->first == group && first->second.starts_with(end);
}

ClusterDirectory::ClusterDirectory(Cluster& cluster, OutsideNames& outside_names, const DnsZone& zone,
                                   bool only_passing, base::Rng& rng)
    : cluster_(cluster), outside_(outside_names), zone_(zone), only_passing_(only_passing), rng_(rng) {}

void ClusterDirectory::fill(const std::vector<Member>& members) {
  while (!all_.empty()) remove(std::string(all_.back()->member.name));
  for (const Member& member : members) put(member);
}

void ClusterDirectory::on_notice(const Notice& notice) {
  if (const auto* change = notice.as<MemberChange>()) {
    if (change->what == MemberChange::What::forgotten) return remove(change->member.name);
    put(change->member);
  } else if (const auto* changed = notice.as<ServiceChanged>()) {
    services_.erase(service_key(changed->service));
    unindexed_.insert(self_);  // StateChanged comes later, and a client that has just registered may ask at once
  } else if (const auto* state = notice.as<StateChanged>()) {
    if (Entry* entry = find(state->member)) read_datacenter(*entry);
    const auto is_instance = [](const std::string& key) { return key.starts_with("service:"); };
    if (state->more || std::ranges::any_of(state->keys, is_instance)) index_later(state->member);
  }
}

ClusterDirectory::Entry* ClusterDirectory::find(const std::string& name) {
  const auto found = members_.find({base::lower_case(name), name});
  return found == members_.end() ? nullptr : &found->second;
}

void ClusterDirectory::put(const Member& member) {
  if (member.status == Status::left) return remove(member.name);
  const auto [place, is_new] = members_.try_emplace({base::lower_case(member.name), member.name});
  Entry& entry = place->second;
  if (is_new) {
    entry.place = all_.size();
    all_.push_back(&entry);
  } else {
    count(entry.member, false);
  }
  entry.member = {member, datacenter_of(member, cluster_)};
  count(entry.member, true);
  if (is_new) index_later(member.name);
  if (!member.is_self) return;
  self_ = member.name;
  own_datacenter_ = Datacenters({&member, 1}, cluster_);
}

void ClusterDirectory::remove(const std::string& name) {
  Entry* entry = find(name);
  if (entry == nullptr) return;
  count(entry->member, false);
  set_services(*entry, {});
  all_.back()->place = entry->place;
  all_[entry->place] = all_.back();
  all_.pop_back();
  members_.erase({base::lower_case(name), name});
}

void ClusterDirectory::read_datacenter(Entry& entry) {
  const Member& member = entry.member;
  if (member.is_self || datacenter_of(member, cluster_) != entry.member.datacenter) put(Member(member));
}

void ClusterDirectory::count(const DnsMember& member, bool adds) {
  const std::string name = base::lower_case(member.name);
  dotted_members_.count("", name, adds);
  dotted_members_.count(member.datacenter, name, adds);
  dotted_datacenters_.count("", member.datacenter, adds);
  if (adds) {
    by_address_.emplace(member.address.machine(), member.name);
    ++datacenters_[member.datacenter];
  } else {
    by_address_.erase({member.address.machine(), member.name});
    if (--datacenters_[member.datacenter] == 0) datacenters_.erase(member.datacenter);
  }
  // If names differ only in their case, another member may have the name now, and the records may be wrong.
  const auto second = std::next(members_.lower_bound({name, ""}));
  if (second != members_.end() && second->first.first == name) services_.clear();
}

std::optional<std::string> ClusterDirectory::pick_datacenter(const std::string& name) {
  if (datacenters_.contains(name)) return name;
  return own_datacenter_.pick(name);
}

std::shared_ptr<const ServiceRecords> ClusterDirectory::service(const std::string& name) {
  const std::string key = catalogue_name_of(name);
  auto view = cluster_.read(ReadService{key});
  if (!view || view->instances.empty()) return nullptr;
  if (const auto known = services_.find(key); known != services_.end() && known->second.view == view)
    return known->second.records;
  // StateChanged comes later, and the targets must be found in their new data centre at once.
  for (const FoundInstance& instance : view->instances) {
    Entry* entry = find(instance.member);
    if (entry != nullptr && entry->member.datacenter != datacenter_of(instance)) read_datacenter(*entry);
  }
  auto records = std::make_shared<const ServiceRecords>(make_service_records(*view, zone_, only_passing_, *this));
  services_[key] = {std::move(view), records};
  return records;
}

const DnsMember* ClusterDirectory::member(const std::string& name, const std::string& datacenter) {
  const DnsMember* found = nullptr;
  for (auto at = members_.lower_bound({name, ""}); at != members_.end() && at->first.first == name; ++at) {
    const DnsMember& here = at->second.member;
    if (!datacenter.empty() && here.datacenter != datacenter) continue;
    if (is_up(here)) return &here;
    found = &here;
  }
  return found;
}

const DnsMember* ClusterDirectory::member_at(const Address& machine) {
  const DnsMember* found = nullptr;
  for (auto at = by_address_.lower_bound({machine, ""}); at != by_address_.end() && at->first == machine; ++at) {
    found = &find(at->second)->member;
    if (is_up(*found)) break;
  }
  return found;
}

void ClusterDirectory::index_later(const std::string& member) {
  unindexed_.insert(member);
  while (unindexed_.size() > kUnindexedMax) index_next();
}

void ClusterDirectory::index_next() {
  const auto name = unindexed_.extract(unindexed_.begin());
  if (Entry* entry = find(name.value())) set_services(*entry, cluster_.read(ReadInstances{name.value()}));
}

void ClusterDirectory::set_services(Entry& entry, const std::vector<FoundInstance>& instances) {
  for (const auto& [address, name] : entry.services) service_addresses_.erase({address, name, entry.member.name});
  entry.services.clear();
  for (const FoundInstance& instance : instances) {
    if (instance.address.empty()) continue;
    const auto address = parse_address(instance.address, 0);
    if (address && service_addresses_.emplace(address->machine(), instance.service, entry.member.name).second)
      entry.services.emplace_back(address->machine(), instance.service);
  }
}

std::vector<DnsDirectory::ServiceAt> ClusterDirectory::services_at(const Address& machine) {
  while (!unindexed_.empty()) index_next();
  std::vector<ServiceAt> found;
  auto at = service_addresses_.lower_bound({machine, "", ""});
  while (at != service_addresses_.end() && std::get<0>(*at) == machine && found.size() < kServicesAtMax) {
    const auto& [address, name, owner] = *at;
    found.push_back({name, find(owner)->member.datacenter});
    at = service_addresses_.lower_bound({address, name + '\0', ""});
  }
  return found;
}

std::vector<const DnsMember*> ClusterDirectory::some_members(std::size_t others) {
  std::vector<const DnsMember*> some;
  if (const Entry* self = find(self_)) some.push_back(&self->member);
  // Few members are down, so a few attempts find enough, and the cost does not depend on the size of the cluster.
  for (std::size_t attempts = 8 * others; attempts > 0 && others > 0 && !all_.empty(); --attempts) {
    const DnsMember* other = &all_[rng_.bounded(all_.size())]->member;
    if (!is_up(*other) || std::ranges::contains(some, other)) continue;
    some.push_back(other);
    --others;
  }
  return some;
}

}  // namespace hearsay::agent
