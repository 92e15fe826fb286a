#include "agent/dns/directory.h"

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "dns/name.h"

namespace hearsay::agent {
namespace {

// Making the index of all instances may take milliseconds, and anybody can ask for it.
constexpr std::chrono::seconds kIndexAge{1};

bool is_up(const Member& member) { return member.status == Status::alive || member.status == Status::suspect; }

}  // namespace

ClusterDirectory::ClusterDirectory(Cluster& cluster, const DnsZone& zone, bool only_passing, base::Rng& rng)
    : cluster_(cluster), zone_(zone), only_passing_(only_passing), rng_(rng) {}

void ClusterDirectory::fill(const std::vector<Member>& members) {
  members_.clear();
  by_name_.clear();
  by_address_.clear();
  for (const Member& member : members) put(member);
}

void ClusterDirectory::on_notice(const Notice& notice) {
  if (const auto* change = notice.as<MemberChange>()) {
    if (change->what == MemberChange::What::forgotten) {
      remove(change->member.name);
    } else {
      put(change->member);
    }
  } else if (notice.as<ServiceChanged>() != nullptr) {
    index_is_old_ = true;
  }
}

void ClusterDirectory::put(const Member& member) {
  remove(member.name);
  const std::string name = base::lower_case(member.name);
  const auto [place, is_new] = by_name_.try_emplace(name, members_.size());
  if (!is_new) return;  // another member's name differs only in its case; the first one keeps it
  members_.push_back(member);
  by_address_.emplace(member.address.machine(), name);
  if (member.is_self) self_ = name;
}

void ClusterDirectory::remove(const std::string& name) {
  const auto found = by_name_.find(base::lower_case(name));
  if (found == by_name_.end() || members_[found->second].name != name) return;
  const std::size_t place = found->second;
  const auto [first, last] = by_address_.equal_range(members_[place].address.machine());
  by_address_.erase(std::find_if(first, last, [&](const auto& entry) { return entry.second == found->first; }));
  by_name_.erase(found);
  if (place + 1 != members_.size()) {
    members_[place] = std::move(members_.back());
    by_name_[base::lower_case(members_[place].name)] = place;
  }
  members_.pop_back();
}

std::shared_ptr<const ServiceRecords> ClusterDirectory::service(const std::string& name) {
  auto view = cluster_.read(ReadService{name});
  if (!view) return nullptr;
  Known& known = services_[name];
  if (known.view != view) {
    known.records = std::make_shared<const ServiceRecords>(make_service_records(*view, zone_, only_passing_));
    known.view = std::move(view);
  }
  return known.records;
}

const Member* ClusterDirectory::member(const std::string& name) {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : &members_[found->second];
}

const Member* ClusterDirectory::member_at(const Address& machine) {
  const auto [first, last] = by_address_.equal_range(machine);
  const Member* found = nullptr;
  for (auto entry = first; entry != last; ++entry) {
    const Member* here = member(entry->second);
    if (is_up(*here)) return here;
    if (here->status != Status::left) found = here;
  }
  return found;
}

void ClusterDirectory::index_services() {
  const auto now = std::chrono::steady_clock::now();
  if (!index_is_old_ || now < indexed_ + kIndexAge) return;
  indexed_ = now;
  index_is_old_ = false;
  service_addresses_.clear();
  for (const ServiceSummary& summary : cluster_.read(ListServices{}).services) {
    const auto view = cluster_.read(ReadService{summary.service});
    if (!view) continue;
    for (const FoundInstance& instance : view->instances) {
      if (instance.address.empty()) continue;
      if (const auto address = parse_address(instance.address, 0)) {
        service_addresses_.try_emplace(address->machine(), summary.service);
      }
    }
  }
}

std::string ClusterDirectory::service_at(const Address& machine) {
  index_services();
  const auto found = service_addresses_.find(machine);
  return found == service_addresses_.end() ? std::string() : found->second;
}

std::vector<const Member*> ClusterDirectory::some_members(std::size_t others) {
  std::vector<const Member*> some;
  if (const Member* self = member(self_)) some.push_back(self);
  // Few members are down, so a few attempts find enough, and the cost does not depend on the size of the cluster.
  for (std::size_t attempts = 8 * others; attempts > 0 && others > 0 && !members_.empty(); --attempts) {
    const Member* member = &members_[rng_.bounded(members_.size())];
    if (!is_up(*member) || std::ranges::find(some, member) != some.end()) continue;
    some.push_back(member);
    --others;
  }
  return some;
}

}  // namespace hearsay::agent
