#include "agent/checks/service_entry.h"

#include <algorithm>
#include <set>
#include <utility>

#include "agent/checks/consul_names.h"
#include "agent/checks/saved_services.h"

namespace hearsay::agent {
namespace {

void clear_if_unspecified(std::string& address) {
  if (const auto ip = parse_address(address); ip && ip->is_unspecified()) address.clear();
}

void complete_service(ServiceDefinition& service) {
  ServiceInstance& instance = service.instance;
  if (instance.id.empty()) instance.id = instance.service;
  clear_if_unspecified(instance.address);
  for (auto& [tag, place] : instance.tagged_addresses) clear_if_unspecified(place.address);
  fill_check_ids(service);
  for (CheckDefinition& check : service.checks) {
    if (check.name.empty()) check.name = "Service '" + consul_name_of(instance) + "' check";
  }
}

// The same check again continues. A changed one keeps its last result. With `always_keeps`, it also keeps a health
// that is only its earlier `status`, as in Consul. False: nothing has changed.
bool put_check(ServiceEntry& entry, const CheckDefinition& definition, bool was_added, bool always_keeps,
               double spread, Time now) {
  const auto before = entry.checks.find(definition.id);
  const RunningCheck* old = before == entry.checks.end() ? nullptr : &before->second.state;
  if (old != nullptr && old->definition() == definition)
    return std::exchange(before->second.was_added, was_added) != was_added;
  const bool keeps = old != nullptr && (always_keeps || !definition.initial);
  RunningCheck state(definition, keeps ? old->health() : definition.initial.value_or(Health::critical), spread,
                     now);
  if (old != nullptr && old->is_known()) state.continue_with(old->health(), old->output(), now);
  if (is_placeholder(definition)) state.continue_with(Health::critical, definition.notes, now);
  entry.checks.insert_or_assign(definition.id, ServiceEntry::Check{std::move(state), was_added});
  return true;
}

bool put_service(ServiceEntry& entry, const Registration& given, double spread, Time now) {
  const ServiceDefinition& service = given.service;
  bool changed = entry.definition != service || entry.configured != given.configured;
  std::set<std::string_view> ids;
  for (const auto& [id, check] : entry.checks) {
    if (check.configured) ids.insert(id);
  }
  for (const CheckDefinition& check : service.checks) {
    if (!ids.insert(check.id).second) continue;
    if (put_check(entry, check, false, given.others != OtherChecks::keep_added, spread, now)) changed = true;
  }
  for (auto check = entry.checks.begin(); check != entry.checks.end();) {
    const bool is_other = !ids.contains(check->first);
    if (is_other && given.others == OtherChecks::keep && !is_placeholder(check->second.state.definition()))
      check->second.was_added = true;
    if (is_other && (given.others == OtherChecks::remove || !check->second.was_added)) {
      check = entry.checks.erase(check);
      changed = true;
    } else {
      ++check;
    }
  }
  // A maintenance that was begun over HTTP continues when the service registers again. For Consul it is a check.
  if (entry.definition.maintenance != service.maintenance || given.others == OtherChecks::remove) {
    if (std::exchange(entry.maintenance, service.maintenance) != service.maintenance) changed = true;
  }
  if (entry.definition.instance.port != service.instance.port) {
    entry.listening.reset();
    entry.had_listener = entry.is_deserted = false;
  }
  const auto error =
      fault_of(ServiceInstance{.service = service.instance.service, .address = service.instance.address});
  entry.address_error = error ? describe(*error) : "";
  entry.configured = given.configured;
  entry.definition = service;
  return changed;
}

}  // namespace

std::string complete(ServiceChange& change) {
  if (auto* registration = std::get_if<Registration>(&change)) {
    complete_service(registration->service);
    return registration->service.instance.id;
  }
  if (auto* added = std::get_if<AddedCheck>(&change)) {
    if (added->check.id.empty()) added->check.id = added->check.name;
    if (added->check.name.empty()) added->check.name = added->check.id;
    return added->service;
  }
  auto& maintenance = std::get<Maintenance>(change);
  maintenance.reason = clean_output(maintenance.reason);
  return maintenance.service;
}

bool ServiceEntry::apply(const ServiceChange& change, double spread, Time now) {
  if (const auto* registration = std::get_if<Registration>(&change))
    return put_service(*this, *registration, spread, now);
  if (const auto* added = std::get_if<AddedCheck>(&change)) {
    const bool changed = put_check(*this, added->check, true, true, spread, now);
    checks.at(added->check.id).configured = added->configured;
    return changed;
  }
  const std::string& reason = std::get<Maintenance>(change).reason;
  return std::exchange(maintenance, reason) != reason;
}

std::vector<CheckStatus> ServiceEntry::statuses() const {
  std::vector<CheckStatus> all;
  if (maintenance) {
    const bool is_member = id().empty();
    all.push_back(own_check(std::string(is_member ? kMemberMaintenanceId : kInstanceMaintenanceId) + id(),
                            is_member ? "Node Maintenance Mode" : "Service Maintenance Mode", kMaintenanceCheck,
                            *maintenance));
    all.back().definition.notes = *maintenance;
  }
  if (!address_error.empty()) {
    all.push_back(own_check("_address:" + id(), "Address", "address", address_error));
    all.back().definition.notes = address_error;
  }
  if (is_deserted) {
    const std::uint16_t port = definition.instance.port;
    all.push_back(own_check(std::string(kProcessCheckId) + id(), "Port " + std::to_string(port), kProcessCheck,
                            nobody_listens(port)));
  }
  for (CheckStatus& own : all) own.service = id();
  for (const auto& [check_id, check] : checks) {
    const RunningCheck& state = check.state;
    all.push_back({state.definition(), id(), state.health(), state.output(), state.flaps(), state.checked(),
                   name_of(state.definition().kind), true, state.observed_at(), state.pending_since()});
  }
  return all;
}

LocalInstance ServiceEntry::local() const {
  LocalInstance out{definition, Health::passing, statuses(), configured};
  out.definition.maintenance = maintenance;
  out.health = worst_of(out.checks);
  return out;
}

bool ServiceEntry::is_awaited() const {
  return std::ranges::any_of(checks, [](const auto& check) { return check.second.state.is_awaited(); });
}

std::string ServiceEntry::title() const {
  const ServiceInstance& instance = definition.instance;
  if (id().empty()) return "this member";
  return id() + (id() == instance.service ? "" : " (" + instance.service + ")") +
         (instance.port == 0 ? "" : " on port " + std::to_string(instance.port));
}

CheckStatus own_check(std::string id, std::string name, std::string_view kind, std::string output) {
  CheckStatus status;
  status.definition.id = std::move(id);
  status.definition.name = std::move(name);
  status.output = std::move(output);
  status.kind = kind;
  return status;
}

Health worst_of(const std::vector<CheckStatus>& checks) {
  Health worst = Health::passing;
  for (const CheckStatus& check : checks) worst = std::max(worst, check.health);
  return worst;
}

std::string nobody_listens(std::uint16_t port) {
  return "nobody listens on port " + std::to_string(port) + " any more";
}

}  // namespace hearsay::agent
