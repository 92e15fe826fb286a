#include "agent/checks/service_table.h"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "agent/text.h"
#include "base/listed.h"

namespace hearsay::agent {
namespace {

using CheckKind = CheckDefinition::Kind;

constexpr std::size_t kInstancesMax = 1000;
constexpr std::size_t kAllChecksMax = 4000;
constexpr std::size_t kLoggedOutputBytesMax = 200;
constexpr Duration kFirstResultsWithin = std::chrono::seconds(1);
constexpr Duration kBetweenSaves = std::chrono::seconds(1);
// Ids of checks that the agent makes itself.
constexpr std::string_view kMemberMaintenance = "_node_maintenance";
constexpr std::string_view kInstanceMaintenance = "_service_maintenance:";
constexpr std::string_view kProcess = "process:";
constexpr std::string_view kReservedIds[] = {kMemberMaintenance, kInstanceMaintenance, kProcess,
                                             "machine:", "serfHealth"};

constexpr Address kAnyV4{4};
constexpr Address kAnyV6{16};
constexpr Address kLocalV4{4, {127, 0, 0, 1}};
constexpr Address kLocalV6{16, {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};

std::string quoted_id(std::string_view id) { return "\"" + printable(id) + "\""; }

// `all` has the ids that there are.
template <class ById>
Failure<Error> unknown_id(const std::string& what, std::string_view id, const ById& all) {
  std::vector<std::string_view> ids;
  for (const auto& entry : all) ids.push_back(entry.first);
  const std::string_view near = closest(id, ids);
  std::string cure = "this member has " + base::listed(ids);
  if (ids.empty()) cure = "this member has none: register it first";
  if (!near.empty()) cure = "did you mean " + quoted_id(near) + "?";
  return fail(Errc::not_found, "there is no " + what + " with the id " + quoted_id(id), std::move(cure));
}
Failure<Error> is_configured(std::string_view id) {
  return fail(Errc::wrong_state, "the service " + quoted_id(id) + " is in the configuration",
              "change it there, and reload");
}

// Gives ids and names to the checks that have none, as Consul does.
void name_checks(ServiceDefinition& service) {
  const std::string base = "service:" + service.instance.id;
  std::size_t number = 0;
  for (CheckDefinition& check : service.checks) {
    ++number;
    if (check.id.empty()) check.id = service.checks.size() == 1 ? base : base + ":" + std::to_string(number);
    if (check.name.empty()) check.name = "Service '" + service.instance.service + "' check";
  }
}

// A check that the agent makes itself.
CheckStatus own_check(std::string id, std::string name, std::string kind, std::string service, std::string output) {
  CheckStatus status;
  status.definition.id = std::move(id);
  status.definition.name = std::move(name);
  status.service = std::move(service);
  status.output = std::move(output);
  status.kind = std::move(kind);
  return status;
}

CheckStatus status_of(const RunningCheck& check, const std::string& service) {
  return {check.definition(),
          service,
          check.health(),
          check.output(),
          check.flaps(),
          check.checked(),
          name_of(check.definition().kind)};
}

Health worst_of(const std::vector<CheckStatus>& checks) {
  Health worst = Health::passing;
  for (const CheckStatus& check : checks) worst = std::max(worst, check.health);
  return worst;
}

std::string nobody_listens(std::uint16_t port) {
  return "nobody listens on port " + std::to_string(port) + " any more";
}

}  // namespace

// ---- changes ----

void ServiceTable::configure(const std::vector<ServiceDefinition>& services, Now now) {
  std::set<std::string> wanted;
  for (const ServiceDefinition& service : services) {
    wanted.insert(service.instance.id.empty() ? service.instance.service : service.instance.id);
  }
  std::vector<std::string> gone;
  for (const auto& [id, instance] : instances_) {
    if (instance.configured && !wanted.contains(id)) gone.push_back(id);
  }
  for (const std::string& id : gone) erase(id);
  for (const ServiceDefinition& service : services) {
    if (const auto added = put(service, true, now); !added)
      lines_.push_back({LogLevel::error, "not registered: " + describe(added.error())});
  }
}

std::optional<Error> ServiceTable::fault_of_check(const CheckDefinition& check, const std::string& service) const {
  const std::string_view id = check.id;
  if (id.empty()) return Error{Errc::invalid_argument, "the check has no id", "give it an id or a name"};
  if (std::ranges::any_of(kReservedIds, [&](std::string_view own) { return id.starts_with(own); })) {
    return Error{Errc::invalid_argument, "the agent itself uses ids like " + quoted_id(id), "choose another id"};
  }
  const auto other = checks_.find(check.id);
  if (other == checks_.end()) {
    if (checks_.size() < kAllChecksMax) return std::nullopt;
    return Error{Errc::wrong_state, "this agent has " + std::to_string(kAllChecksMax) + " checks already",
                 "deregister some"};
  }
  if (other->second.service == service) return std::nullopt;
  const std::string owner = other->second.service.empty() ? "this member" : quoted_id(other->second.service);
  return Error{Errc::invalid_argument, "the check " + quoted_id(id) + " belongs to " + owner, "choose another id"};
}

Result<void> ServiceTable::put(ServiceDefinition service, bool configured, Now now) {
  ServiceInstance& instance = service.instance;
  if (instance.id.empty()) instance.id = instance.service;
  instance.health = Health::passing;
  instance.checks.clear();
  if (auto fault = fault_of(instance)) return Failure(*std::move(fault));
  name_checks(service);
  const std::string id = instance.id;
  const auto before = instances_.find(id);
  if (before != instances_.end() && before->second.configured && !configured) return is_configured(id);
  if (before == instances_.end() && instances_.size() >= kInstancesMax) {
    return fail(Errc::wrong_state, "this agent has " + std::to_string(kInstancesMax) + " services already",
                "deregister some, or start another agent");
  }
  std::set<std::string_view> ids;
  for (const CheckDefinition& check : service.checks) {
    if (auto fault = fault_of_check(check, id)) return Failure(*std::move(fault));
    if (!ids.insert(check.id).second)
      return fail(Errc::invalid_argument, "two checks have the id " + quoted_id(check.id), "give each its own");
  }

  if (before != instances_.end() && !before->second.configured && configured) log_replaced(id);
  std::erase_if(checks_, [&](const auto& entry) {
    return entry.second.service == id && !entry.second.was_added && !ids.contains(entry.first);
  });
  for (const CheckDefinition& check : service.checks) put_check(id, check, false, now);
  Instance& to = instances_[id];
  changed_ = true;
  if (to.definition.instance.port != service.instance.port || places_of(service.instance).empty())
    to.is_deserted = false;
  if (to.definition == service && to.configured == configured) return {};
  // Maintenance that was begun over HTTP goes on when the service registers again.
  if (to.definition.maintenance != service.maintenance) to.maintenance = service.maintenance;
  to.configured = configured;
  if (!to.waits_until) to.waits_until = later(now.steady, kFirstResultsWithin);
  to.definition = std::move(service);
  unsaved_ = true;
  return {};
}

// The same check again goes on. A changed one begins with the health that it had.
void ServiceTable::put_check(const std::string& service, const CheckDefinition& definition, bool was_added,
                             Now now) {
  Health start = Health::critical;
  const auto before = checks_.find(definition.id);
  if (before != checks_.end()) {
    before->second.was_added = was_added;
    if (before->second.check.definition() == definition) return;
    start = before->second.check.health();
  }
  const double spread = static_cast<double>(random_()) / static_cast<double>(std::minstd_rand::max());
  checks_.insert_or_assign(definition.id,
                           Check{service, was_added, ++numbers_,
                                 RunningCheck(definition, definition.initial.value_or(start), spread, now.steady)});
}

Result<void> ServiceTable::add_check(const std::string& service, CheckDefinition check, Now now) {
  if (!service.empty()) {
    const auto instance = instances_.find(service);
    if (instance == instances_.end()) return unknown_id("service", service, instances_);
    if (instance->second.configured) return is_configured(service);
  }
  if (check.id.empty()) check.id = check.name;
  if (check.name.empty()) check.name = check.id;
  if (auto fault = fault_of_check(check, service)) return Failure(*std::move(fault));
  put_check(service, check, true, now);
  changed_ = unsaved_ = true;
  return {};
}

void ServiceTable::erase(const std::string& id) {
  std::erase_if(checks_, [&](const auto& entry) { return entry.second.service == id; });
  instances_.erase(id);
  changed_ = unsaved_ = true;
}

Result<void> ServiceTable::remove(const std::string& id) {
  const auto instance = instances_.find(id);
  if (instance == instances_.end()) return unknown_id("service", id, instances_);
  if (instance->second.configured) return is_configured(id);
  erase(std::string(id));
  return {};
}

Result<void> ServiceTable::remove_check(const std::string& id) {
  const auto check = checks_.find(id);
  if (check == checks_.end()) return unknown_id("check", id, checks_);
  if (const auto instance = instances_.find(check->second.service); instance != instances_.end()) {
    if (instance->second.configured) return is_configured(instance->first);
    std::erase_if(instance->second.definition.checks, [&](const CheckDefinition& own) { return own.id == id; });
  }
  checks_.erase(check);
  changed_ = unsaved_ = true;
  return {};
}

Result<void> ServiceTable::set_maintenance(const std::string& id, std::optional<std::string> reason) {
  const auto instance = instances_.find(id);
  if (!id.empty() && instance == instances_.end()) return unknown_id("service", id, instances_);
  std::optional<std::string>& now = id.empty() ? maintenance_ : instance->second.maintenance;
  if (reason) reason = clean_output(*reason);
  if (now == reason) return {};
  now = std::move(reason);
  const std::string why = now && !now->empty() ? ": " + *now : "";
  lines_.push_back({LogLevel::info, title(id) + ": " + (now ? "in maintenance" + why : "maintenance has ended")});
  changed_ = unsaved_ = true;
  return {};
}

Result<void> ServiceTable::report(const std::string& id, Health health, std::string_view output, Now now) {
  const auto found = checks_.find(id);
  if (found == checks_.end()) return unknown_id("check", id, checks_);
  Check& check = found->second;
  const CheckDefinition& definition = check.check.definition();
  if (definition.kind != CheckKind::ttl) {
    return fail(Errc::wrong_state,
                "the check " + quoted_id(id) + " is of the kind " + name_of(definition.kind) +
                    ": the agent finds its health itself",
                "report the health of checks with a ttl");
  }
  const bool is_news = check.check.on_result(health, output, now);
  if (is_news) note(check);
  // A disk should not be written to with each report. At least half of the time to live survives a crash.
  if (is_news || check.saved_until < later(now.steady, definition.ttl / 2)) unsaved_ = true;
  return {};
}

// ---- inputs ----

void ServiceTable::on_result(std::uint64_t run, const Probed& found, Now now) {
  for (auto& [id, check] : checks_) {
    if (check.number == run && check.check.on_result(found.health, found.output, now)) note(check);
  }
}

// Several agents may share a machine, each with an address such as 127.0.0.2. They must not take the listeners of
// each other for their own. A real address may be that of a proxy in front of localhost.
std::vector<Address> ServiceTable::places_of(const ServiceInstance& instance) const {
  if (instance.port == 0 || !own_.valid()) return {};
  Address at = own_;
  if (instance.address == "localhost") {
    at = kLocalV4;
  } else if (!instance.address.empty()) {
    const auto named = parse_address(instance.address);
    if (!named || !(named->is_loopback() || same_ip(*named, own_))) return {};
    at = *named;
  }
  const bool is_localhost = same_ip(at, kLocalV4) || same_ip(at, kLocalV6);
  std::vector<Address> places{kAnyV4, kAnyV6};
  if (!is_localhost) places.push_back(at.machine());
  if (is_localhost || !at.is_loopback()) places.insert(places.end(), {kLocalV4, kLocalV6});
  for (Address& place : places) place.port = instance.port;
  return places;
}

void ServiceTable::on_listener(const std::string& id, bool listens, Now now) {
  const auto found = instances_.find(id);
  if (found == instances_.end()) return;
  Instance& instance = found->second;
  if (instance.is_deserted == listens) {
    instance.is_deserted = !listens;
    changed_ = true;
    log(listens ? Health::passing : Health::critical,
        title(id) + (listens ? ": somebody listens again"
                             : ": critical: " + nobody_listens(instance.definition.instance.port)));
  }
  if (!listens) return;
  for (auto& [check_id, check] : checks_) {
    if (check.service == id) check.check.run_soon(now.steady);
  }
}

void ServiceTable::on_machine(std::vector<MachineCheck> checks) {
  for (const MachineCheck& check : checks) {
    const auto before = std::ranges::find(machine_, check.id, &MachineCheck::id);
    const Health was = before == machine_.end() ? Health::passing : before->found.health;
    if (check.found.health == was) continue;
    log(check.found.health, check.name + ": " + name_of(check.found.health) + ": " + check.found.output);
    changed_ = true;
  }
  changed_ = changed_ || checks.size() != machine_.size();
  machine_ = std::move(checks);
}

std::size_t ServiceTable::running() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(checks_, [](const auto& entry) { return entry.second.check.is_running(); }));
}

std::vector<ServiceTable::Run> ServiceTable::on_time(Now now) {
  for (auto& [id, check] : checks_) {
    if (!check.check.maybe_expire(now)) continue;
    note(check);
    unsaved_ = true;
  }
  deregister_critical(now.steady);
  for (auto& [id, instance] : instances_) {
    if (!instance.waits_until || *instance.waits_until > now.steady) continue;
    instance.waits_until.reset();
    changed_ = true;
  }
  if (changed_) follow_aliases(now);
  return start_due(now.steady);
}

std::vector<ServiceTable::Run> ServiceTable::start_due(Time now) {
  std::vector<Check*> due;
  for (auto& [id, check] : checks_) {
    if (check.check.is_probe() && check.check.deadline() <= now) due.push_back(&check);
  }
  // The check that waits longest comes first, so that checks that hang cannot keep others from running.
  std::ranges::stable_sort(due, {}, [](const Check* check) { return check->check.deadline(); });
  due.resize(std::min(due.size(), kRunningChecksMax - std::min(kRunningChecksMax, running())));
  std::vector<Run> runs;
  for (Check* check : due) {
    check->check.on_start(now);
    runs.push_back({check->number, check->check.definition()});
  }
  return runs;
}

Time ServiceTable::next_deadline() const {
  const bool is_full = running() >= kRunningChecksMax;
  Time next = kNever;
  for (const auto& [id, check] : checks_) {
    if (!is_full || !check.check.is_probe()) next = std::min(next, check.check.deadline());
    const Duration patience = check.check.definition().deregister_after;
    if (!check.service.empty() && patience > Duration::zero())
      next = std::min(next, later(check.check.critical_since(), patience));
  }
  for (const auto& [id, instance] : instances_) next = std::min(next, instance.waits_until.value_or(kNever));
  return next;
}

void ServiceTable::deregister_critical(Time now) {
  std::set<std::string> gone;
  for (const auto& [id, check] : checks_) {
    const Duration patience = check.check.definition().deregister_after;
    if (check.service.empty() || patience == Duration::zero()) continue;
    if (later(check.check.critical_since(), patience) > now || !gone.insert(check.service).second) continue;
    lines_.push_back({LogLevel::warning, title(check.service) + ": deregistered, because " + quoted_id(id) +
                                             " was critical for " + duration_text(patience)});
  }
  for (const std::string& id : gone) erase(id);
}

// The health of an alias is the worst of its instance, and of all that this one follows in turn. Circles are
// harmless.
void ServiceTable::follow_aliases(Now now) {
  std::map<std::string_view, Health> own;  // without aliases
  std::multimap<std::string_view, std::string_view> follows;
  for (const auto& [id, instance] : instances_)
    own[id] = instance.maintenance || instance.is_deserted ? Health::critical : Health::passing;
  for (const auto& [id, check] : checks_) {
    if (check.check.definition().kind == CheckKind::alias) {
      follows.emplace(check.service, check.check.definition().target);
    } else if (const auto instance = own.find(check.service); instance != own.end()) {
      instance->second = std::max(instance->second, check.check.health());
    }
  }
  if (follows.empty()) return;
  for (auto& [id, check] : checks_) {
    if (check.check.definition().kind != CheckKind::alias) continue;
    Health worst = Health::passing;
    std::set<std::string_view> seen;
    std::vector<std::string_view> ahead{check.check.definition().target};
    while (!ahead.empty()) {
      const std::string_view next = ahead.back();
      ahead.pop_back();
      if (!seen.insert(next).second) continue;
      const auto instance = own.find(next);
      worst = std::max(worst, instance == own.end() ? Health::critical : instance->second);
      const auto [begin, end] = follows.equal_range(next);
      for (auto further = begin; further != end; ++further) ahead.push_back(further->second);
    }
    if (check.check.checked() && check.check.health() == worst) continue;
    const std::string& target = check.check.definition().target;
    const std::string output = instances_.contains(target) ? title(target) + " is " + name_of(worst)
                                                           : "this agent has no service " + quoted_id(target);
    if (check.check.on_result(worst, output, now)) note(check);
  }
}

// ---- outputs ----

std::vector<LocalInstance> ServiceTable::instances() const {
  std::vector<LocalInstance> all;
  std::map<std::string_view, std::size_t> places;
  for (const auto& [id, instance] : instances_) {
    LocalInstance local{instance.definition, Health::passing, {}, instance.configured};
    local.definition.maintenance = instance.maintenance;
    if (instance.maintenance) {
      local.checks.push_back(own_check(std::string(kInstanceMaintenance) + id, "Service Maintenance Mode",
                                       "maintenance", id, *instance.maintenance));
    }
    if (instance.is_deserted) {
      const std::uint16_t port = instance.definition.instance.port;
      local.checks.push_back(own_check(std::string(kProcess) + id, "Port " + std::to_string(port), "process", id,
                                       nobody_listens(port)));
    }
    places[id] = all.size();
    all.push_back(std::move(local));
  }
  for (const auto& [id, check] : checks_) {
    if (!check.service.empty())
      all[places.at(check.service)].checks.push_back(status_of(check.check, check.service));
  }
  for (LocalInstance& instance : all) instance.health = worst_of(instance.checks);
  return all;
}

std::vector<CheckStatus> ServiceTable::member_checks() const {
  std::vector<CheckStatus> all;
  if (maintenance_) {
    all.push_back(
        own_check(std::string(kMemberMaintenance), "Node Maintenance Mode", "maintenance", "", *maintenance_));
  }
  for (const MachineCheck& check : machine_) {
    all.push_back(own_check(check.id, check.name, "machine", "", check.found.output));
    all.back().health = check.found.health;
  }
  for (const auto& [id, check] : checks_) {
    if (check.service.empty()) all.push_back(status_of(check.check, ""));
  }
  return all;
}

Health ServiceTable::member_health() const {
  std::vector<CheckStatus> checks = member_checks();
  // Load is shown, but does not count. Where all machines are busy, no instance would be left.
  std::erase_if(checks, [](const CheckStatus& check) { return check.definition.id == "machine:load"; });
  return worst_of(checks);
}

std::map<std::string, std::vector<Address>> ServiceTable::places() const {
  std::map<std::string, std::vector<Address>> all;
  for (const auto& [id, instance] : instances_) {
    if (auto places = places_of(instance.definition.instance); !places.empty()) all.emplace(id, std::move(places));
  }
  return all;
}

bool ServiceTable::awaits(std::uint64_t run) const {
  return std::ranges::any_of(
      checks_, [&](const auto& entry) { return entry.second.number == run && entry.second.check.is_running(); });
}

std::vector<ServiceInstance> ServiceTable::to_publish() const {
  std::set<std::string_view> unknown;
  for (const auto& [id, check] : checks_) {
    if (check.check.is_awaited()) unknown.insert(check.service);
  }
  std::vector<ServiceInstance> all;
  for (LocalInstance& local : instances()) {
    ServiceInstance& instance = local.definition.instance;
    if (unknown.contains(instance.id) && instances_.at(instance.id).waits_until) continue;
    instance.health = local.health;
    for (CheckStatus& check : local.checks) {
      instance.checks.push_back(
          {std::move(check.definition.id), std::move(check.definition.name), std::move(check.kind), check.health});
    }
    all.push_back(std::move(instance));
  }
  return all;
}

// ---- the log ----

std::string ServiceTable::title(const std::string& service) const {
  const auto found = instances_.find(service);
  if (found == instances_.end()) return "this member";
  const ServiceInstance& instance = found->second.definition.instance;
  return service + (service == instance.service ? "" : " (" + instance.service + ")") +
         (instance.port == 0 ? "" : " on port " + std::to_string(instance.port));
}

void ServiceTable::log_replaced(const std::string& id) {
  lines_.push_back(
      {LogLevel::warning, title(id) + ": the configuration has this id, and replaces what was registered with it"});
}

void ServiceTable::log(Health health, std::string text) {
  lines_.push_back({health == Health::passing ? LogLevel::info : LogLevel::warning, std::move(text)});
}

void ServiceTable::note(const Check& check) {
  changed_ = true;
  const RunningCheck& state = check.check;
  const std::string& id = state.definition().id;
  std::string text = title(check.service) + ": ";
  if (id != "service:" + check.service) text += id + ": ";
  text += name_of(state.health());
  const std::string output = state.output().substr(0, std::min(state.output().find('\n'), kLoggedOutputBytesMax));
  if (state.health() != Health::passing && !output.empty()) text += ": " + output;
  log(state.health(), std::move(text));
}

// ---- across restarts ----

SavedServices ServiceTable::to_save(Now now) {
  SavedServices saved;
  for (const auto& [id, instance] : instances_) {
    const bool is_in_configuration = instance.configured && instance.maintenance == instance.definition.maintenance;
    if (instance.maintenance && !is_in_configuration) saved.maintenance[id] = *instance.maintenance;
    if (instance.configured) continue;
    saved.services.push_back(instance.definition);
    saved.services.back().maintenance.reset();
  }
  if (maintenance_) saved.maintenance[""] = *maintenance_;
  for (auto& [id, check] : checks_) {
    if (check.was_added) saved.checks.emplace_back(check.service, check.check.definition());
    if (check.check.definition().kind != CheckKind::ttl) continue;
    const Time until = check.check.deadline();
    if (until > now.steady && until != kNever) {
      check.saved_until = until;
      saved.reports[id] = {check.check.health(), check.check.output(), now.wall + (until - now.steady)};
    } else if (check.check.health() == Health::critical) {
      saved.reports[id] = {Health::critical, check.check.output(), {}};
    }
  }
  unsaved_ = false;
  save_from_ = later(now.steady, kBetweenSaves);
  return saved;
}

void ServiceTable::restore(const SavedServices& saved, Now now) {
  const auto log_fault = [&](const Result<void>& done) {
    if (!done) lines_.push_back({LogLevel::warning, "not registered again: " + describe(done.error())});
  };
  for (const ServiceDefinition& service : saved.services) {
    if (instances_.contains(service.instance.id)) {
      log_replaced(service.instance.id);
    } else {
      log_fault(put(service, false, now));
    }
  }
  for (const auto& [service, check] : saved.checks) log_fault(add_check(service, check, now));
  for (const auto& [id, reason] : saved.maintenance) {
    if (id.empty() || instances_.contains(id)) set_maintenance(id, reason);
  }
  for (const auto& [id, report] : saved.reports) {
    const auto check = checks_.find(id);
    if (check == checks_.end() || check->second.check.definition().kind != CheckKind::ttl) continue;
    // Only a report can end a critical state: the health that the check was registered with is older.
    if (report.until <= now.wall && report.health != Health::critical) continue;
    check->second.check.restore(report.health, report.output, report.until - now.wall, now.steady);
    changed_ = true;
  }
}

}  // namespace hearsay::agent
