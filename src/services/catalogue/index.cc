#include "services/catalogue/index.h"

#include <algorithm>
#include <tuple>

#include "services/catalogue/codec.h"

namespace hearsay::catalogue {
namespace {

constexpr std::size_t kToldMax = 64;
// Of one service: enough for each health of a few versions. An instance that fits none starts a new one.
constexpr std::size_t kTemplatesMax = 16;
// The key in an instance's meta data (docs/services.md).
constexpr const char* kEpochMeta = "hearsay-epoch";

bool serves(Health member, Health instance) { return std::max(member, instance) != Health::critical; }

Health overall(const Standing& standing, const ServiceInstance& instance) {
  return std::max(standing.health(), instance.health);
}

std::string place_of(const Standing& standing, const std::string& address, std::uint16_t port) {
  FoundInstance found;  // only what host() needs, because a whole copy takes long
  found.address = address;
  found.member_address = standing.address;
  const std::string host = found.host();
  const std::string quoted = host.contains(':') ? "[" + host + "]" : host;
  return port == 0 ? quoted : quoted + ":" + std::to_string(port);
}

// What one member says about an instance that several report.
struct EpochReport {
  const Standing* standing;
  const ServiceInstance* instance;  // without its address and port
  const std::string* address;
  std::uint16_t port;

  // The epoch's digits, the epoch, and the health.
  std::tuple<std::size_t, std::string_view, bool, bool> rank() const {
    const std::string& epoch = instance->meta.at(kEpochMeta);
    const Health health = overall(*standing, *instance);
    return {epoch.size(), epoch, health != Health::critical, health == Health::passing};
  }
  std::string place() const { return place_of(*standing, *address, port); }
};

// Among equals, the first member counts. A member may fail before any other has heard of its epoch. That says
// nothing against the primary which it has named, so those that name the same one in an earlier epoch stand in for
// it.
EpochReport report_that_counts(std::vector<EpochReport> reports) {
  const EpochReport newest = *std::ranges::max_element(reports, {}, &EpochReport::rank);
  if (newest.standing->is_up || newest.instance->health == Health::critical) return newest;
  std::erase_if(
      reports, [&](const EpochReport& other) { return !other.standing->is_up || other.place() != newest.place(); });
  return reports.empty() ? newest : *std::ranges::max_element(reports, {}, &EpochReport::rank);
}

}  // namespace

ServiceInstance Index::Held::instance() const {
  ServiceInstance whole = *common;
  whole.address = address;
  whole.port = port;
  return whole;
}

std::shared_ptr<const ServiceInstance> Index::template_for(Service& service, ServiceInstance instance) {
  instance.address.clear();
  instance.port = 0;
  std::erase_if(service.templates, [](const auto& known) { return known.expired(); });
  for (const auto& known : service.templates) {
    if (auto common = known.lock(); *common == instance) return common;
  }
  if (service.templates.size() == kTemplatesMax) service.templates.erase(service.templates.begin());
  auto common = std::make_shared<const ServiceInstance>(std::move(instance));
  service.templates.emplace_back(common);
  return common;
}

std::uint64_t Index::next_version(WallTime now) {
  const auto ms = now.time_since_epoch() / std::chrono::milliseconds(1);
  version_ = std::max(version_ + 1, static_cast<std::uint64_t>(std::max<std::int64_t>(ms, 1)));
  return version_;
}

void Index::touch(WallTime now, const std::string& service, bool listed) {
  Service& changed = services_[service];
  changed.version = next_version(now);
  changed.view.reset();
  changed.summary.reset();
  if (listed) list_version_ = changed.version;
  changes_.services.insert(service);
}

void Index::count(const MemberEntry& entry, const Held& held, bool is_present) {
  if (!entry.standing.listed) return;
  Service& service = services_[service_key(held.common->service)];
  const auto step = [is_present](std::uint32_t& number) { is_present ? ++number : --number; };
  step(service.counts[static_cast<std::size_t>(overall(entry.standing, *held.common))]);
  if (held.common->meta.contains(kEpochMeta)) step(service.with_epoch);
}

void Index::set_standing(WallTime now, const std::string& member, const Standing& standing) {
  MemberEntry& entry = members_[member];
  if (entry.standing == standing) return;
  for (const auto& [id, held] : entry.instances) count(entry, held, false);
  const Standing before = std::exchange(entry.standing, standing);
  if (before.facts != standing.facts) next_version(now);
  std::set<std::string> names;
  for (const auto& [id, held] : entry.instances) {
    count(entry, held, true);
    held.place.clear();
    names.insert(service_key(held.common->service));
    const bool served = before.listed && serves(before.health(), held.common->health);
    if (served && !(standing.listed && serves(standing.health(), held.common->health))) changes_.lost = true;
  }
  const bool moved = before.listed != standing.listed || before.zone != standing.zone ||
                     before.facts.datacenter != standing.facts.datacenter;
  for (const std::string& name : names) touch(now, name, moved);
}

void Index::put(WallTime now, const std::string& member, ServiceInstance instance) {
  const auto owner = members_.try_emplace(member).first;
  MemberEntry& entry = owner->second;
  const std::string id = key_of_id(instance.id);
  const auto before = entry.instances.find(id);
  const bool known = before != entry.instances.end();
  if (known && before->second.instance() == instance) return;
  const std::uint64_t created = known ? before->second.created : 0;  // also if it gets another name
  if (known && service_key(before->second.common->service) != service_key(instance.service))
    remove(now, member, id);
  const auto slot = entry.instances.try_emplace(id).first;
  Held& held = slot->second;
  const bool same_list = held.created != 0 && encode_facts(held.instance()) == encode_facts(instance);
  if (held.created != 0 && serves(entry.standing.health(), held.common->health) &&
      !serves(entry.standing.health(), instance.health))
    changes_.lost = true;
  const std::string key = service_key(instance.service);
  Service& service = services_[key];
  if (service.instances.empty() && service.version != 0) --empty_;
  service.instances.insert({&*owner, &*slot});
  if (held.created != 0) count(entry, held, false);
  touch(now, key, !same_list);
  held.changed = version_;
  held.created = created == 0 ? version_ : created;
  held.address = instance.address;
  held.port = instance.port;
  held.common = template_for(service, std::move(instance));
  held.place.clear();
  count(entry, held, true);
}

void Index::remove(WallTime now, const std::string& member, const std::string& id) {
  const auto entry = members_.find(member);
  if (entry == members_.end()) return;
  const auto held = entry->second.instances.find(id);
  if (held == entry->second.instances.end()) return;
  const std::string name = service_key(held->second.common->service);
  changes_.lost = changes_.lost || serves(entry->second.standing.health(), held->second.common->health);
  count(entry->second, held->second, false);
  Service& service = services_[name];
  service.instances.erase(Listed{&*entry, &*held});
  entry->second.instances.erase(held);
  touch(now, name, true);
  if (!service.instances.empty() || ++empty_ <= kEmptyServicesMax) return;
  const auto oldest = std::ranges::min_element(services_, {}, [](const auto& candidate) {
    return candidate.second.instances.empty() ? candidate.second.version : UINT64_MAX;
  });
  services_.erase(oldest);
  --empty_;
}

void Index::forget(WallTime now, const std::string& member) {
  const auto entry = members_.find(member);
  if (entry == members_.end()) return;
  std::vector<std::string> ids;
  for (const auto& [id, held] : entry->second.instances) ids.push_back(id);
  for (const std::string& id : ids) remove(now, member, id);
  members_.erase(entry);
}

std::optional<ServiceInstance> Index::find(std::string_view member, std::string_view id) const {
  const auto entry = members_.find(member);
  if (entry == members_.end()) return std::nullopt;
  const auto held = entry->second.instances.find(id);
  return held == entry->second.instances.end() ? std::nullopt : std::optional(held->second.instance());
}

std::vector<std::string> Index::listening_ids(std::string_view member) const {
  std::vector<std::string> ids;
  const auto entry = members_.find(member);
  if (entry == members_.end()) return ids;
  for (const auto& [id, held] : entry->second.instances) {
    if (held.common->listens) ids.push_back(id);
  }
  return ids;
}

FoundInstance Index::found(const std::string& member, const MemberEntry& entry, const Held& held) {
  FoundInstance out;
  static_cast<ServiceInstance&>(out) = held.instance();
  out.member = member;
  out.member_address = entry.standing.address;
  out.member_health = entry.standing.health();
  out.created = held.created;
  out.changed = held.changed;
  const Standing& standing = entry.standing;
  out.datacenter = standing.facts.datacenter.empty() ? standing.zone : standing.facts.datacenter;
  out.member_is_up = standing.is_up;
  return out;
}

template <class F>
void Index::each_of(const Service& service, F f) const {
  const auto each_listed = [&](auto visit) {
    for (const Listed& listed : service.instances) {
      const auto& [member, entry] = *listed.member;
      if (entry.standing.listed && !visit(member, entry, listed.instance->second)) return;
    }
  };
  if (service.with_epoch == 0) return each_listed(f);
  std::map<std::string_view, std::vector<EpochReport>> reports;  // by id
  each_listed([&](const std::string&, const MemberEntry& entry, const Held& held) {
    if (held.common->meta.contains(kEpochMeta))
      reports[held.common->id].push_back({&entry.standing, held.common.get(), &held.address, held.port});
    return true;
  });
  std::map<std::string_view, const Standing*> reporters;  // by id
  for (auto& [id, of_one_id] : reports) reporters[id] = report_that_counts(std::move(of_one_id)).standing;
  each_listed([&](const std::string& member, const MemberEntry& entry, const Held& held) {
    const bool is_hidden =
        held.common->meta.contains(kEpochMeta) && reporters.at(held.common->id) != &entry.standing;
    return is_hidden || f(member, entry, held);
  });
}

Index::Counts Index::counts_of(const Service& service) const {
  if (service.with_epoch == 0) return service.counts;
  Counts counts{};
  each_of(service, [&](const std::string&, const MemberEntry& entry, const Held& held) {
    ++counts[static_cast<std::size_t>(overall(entry.standing, *held.common))];
    return true;
  });
  return counts;
}

std::string Index::name_of(const std::string& key, const Service& service) const {
  return service.instances.empty() ? key : service.instances.begin()->instance->second.common->service;
}

std::shared_ptr<const ServiceView> Index::view(const std::string& name) const {
  const auto service = services_.find(service_key(name));
  if (service == services_.end()) return nullptr;
  if (service->second.view == nullptr) {
    auto view = std::make_shared<ServiceView>();
    view->service = name_of(service->first, service->second);
    view->version = service->second.version;
    view->instances.reserve(service->second.instances.size());
    each_of(service->second, [&](const std::string& member, const MemberEntry& entry, const Held& held) {
      view->instances.push_back(found(member, entry, held));
      return true;
    });
    service->second.view = std::move(view);
  }
  return service->second.view;
}

std::vector<FoundInstance> Index::instances_of(std::string_view member) const {
  std::vector<FoundInstance> out;
  const auto entry = members_.find(member);
  if (entry == members_.end() || !entry->second.standing.listed) return out;
  for (const auto& [id, held] : entry->second.instances) out.push_back(found(entry->first, entry->second, held));
  return out;
}

const ServiceSummary& Index::summary_of(const std::string& key, const Service& service) const {
  if (service.summary) return *service.summary;
  const auto [passing, warning, critical] = counts_of(service);
  ServiceSummary summary{name_of(key, service), {}, passing, warning, critical, service.version};
  std::set<std::string_view> tags;
  each_of(service, [&](const std::string&, const MemberEntry&, const Held& held) {
    tags.insert(held.common->tags.begin(), held.common->tags.end());
    return true;
  });
  summary.tags = std::vector<std::string>(tags.begin(), tags.end());
  return service.summary.emplace(std::move(summary));
}

ServiceList Index::list() const {
  ServiceList all{std::max<std::uint64_t>(list_version_, 1), {}};
  for (const auto& [key, service] : services_) {
    const ServiceSummary& summary = summary_of(key, service);
    if (summary.passing + summary.warning + summary.critical > 0) all.services.push_back(summary);
  }
  return all;
}

CatalogueFigures Index::figures() const {
  CatalogueFigures figures;
  for (const auto& [key, service] : services_) {
    const auto [passing, warning, critical] = counts_of(service);
    if (passing + warning + critical > 0) ++figures.services;
    figures.passing += passing;
    figures.warning += warning;
    figures.critical += critical;
  }
  return figures;
}

ServiceChanged Index::summary(const std::string& name) const {
  ServiceChanged out;
  const auto service = services_.find(service_key(name));
  out.service = service == services_.end() ? name : name_of(service->first, service->second);
  if (service == services_.end()) return out;
  out.version = service->second.version;
  const auto [passing, warning, critical] = counts_of(service->second);
  out.passing = passing;
  out.warning = warning;
  out.critical = critical;
  const std::size_t told = std::min<std::size_t>(out.passing + out.warning, kToldMax);
  if (told == 0) return out;
  out.healthy.reserve(told);
  each_of(service->second, [&](const std::string&, const MemberEntry& entry, const Held& held) {
    if (overall(entry.standing, *held.common) == Health::critical) return true;
    if (held.place.empty()) held.place = place_of(entry.standing, held.address, held.port);
    out.healthy.push_back(held.place);
    return out.healthy.size() < told;
  });
  return out;
}

}  // namespace hearsay::catalogue
