#include "agent/checks/service_table.h"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "agent/checks/consul_names.h"
#include "api/text.h"
#include "base/duration_text.h"
#include "base/listed.h"
#include "base/words.h"

namespace hearsay::agent {
namespace {

using CheckKind = CheckDefinition::Kind;

constexpr std::size_t kLoggedOutputBytesMax = 200;
constexpr std::size_t kSuggestedIdsMax = 50;
constexpr Duration kFirstResultsWithin = std::chrono::seconds(1);
// Members reject an instance with an invalid address, and an empty one would send clients to this machine. This
// name never resolves (RFC 6761).
constexpr std::string_view kInvalidAddress = "address.invalid";

std::string quoted_id(std::string_view id) { return "\"" + api::printable(id) + "\""; }

// `all` has the ids that there are.
template <class ById>
Error unknown_id(const std::string& what, std::string_view id, const ById& all, bool hides_ids) {
  const bool is_too_long = id.size() > kCheckIdBytesMax;
  const std::string shown =
      is_too_long ? "this id of " + std::to_string(id.size()) + " bytes" : "the id " + quoted_id(id);
  Error error{Errc::not_found, "there is no " + what + " with " + shown,
              "`hearsay service list` shows those of this member"};
  if (hides_ids || all.size() > kSuggestedIdsMax || is_too_long) return error;
  std::vector<std::string_view> ids;
  for (const auto& entry : all) {
    if (!entry.first.empty()) ids.push_back(entry.first);
  }
  const std::string_view near = base::closest(id, ids);
  error.cure = ids.empty() ? "this member has none: register it first" : "this member has " + base::listed(ids);
  if (!near.empty()) error.cure = "did you mean " + quoted_id(near) + "?";
  return error;
}

Error is_configured(std::string_view id) {
  return {Errc::wrong_state, "the service " + quoted_id(id) + " is in the configuration",
          "change it there, and reload"};
}

Error is_configured_check(std::string_view id) {
  return {Errc::wrong_state, "the check " + quoted_id(id) + " is in service_files", "change it there, and reload"};
}

// Whether the configuration defines this check as a part of the service.
bool is_defined_with(const ServiceEntry& entry, const std::string& check) {
  return entry.configured && std::ranges::count(entry.definition.checks, check, &CheckDefinition::id) != 0;
}

// A program has its pipes.
std::size_t descriptors_of(const CheckDefinition& check) { return check.kind == CheckKind::command ? 4 : 1; }

Time deregistration_of(const ServiceEntry& entry, const RunningCheck& check) {
  const Duration patience = check.definition().deregister_after;
  return entry.id().empty() || patience == Duration::zero() ? kNever : later(check.critical_since(), patience);
}

Time timer_of(const ServiceEntry& entry, const RunningCheck& check) {
  return std::min(check.is_probe() ? kNever : check.deadline(), deregistration_of(entry, check));
}

// The health of an instance must be published even if its reasons do not fit.
ServiceInstance made_to_fit(ServiceInstance instance) {
  if (instance.id.empty() || !fault_of(instance)) return instance;
  for (CheckResult& check : instance.checks) check.notes.clear();
  if (fault_of(instance)) instance.checks.clear();
  return instance;
}

Error takes_no_reports(const std::string& id, const CheckDefinition& check) {
  const std::string subject = "the check " + quoted_id(id);
  if (check.kind == CheckKind::none)
    return {Errc::wrong_state, subject + " cannot run", "`hearsay service list` shows the reason"};
  return {Errc::wrong_state,
          subject + " is of the kind " + name_of(check.kind) + ": the agent finds its health itself",
          "report the health of checks with a ttl"};
}

}  // namespace

ServiceTable::ServiceTable(std::uint64_t seed, std::size_t descriptors)
    : random_(static_cast<std::minstd_rand::result_type>(seed)), descriptors_max_(descriptors) {
  entries_.try_emplace("");
}

// ---- changes ----

void ServiceTable::configure(const std::vector<ServiceDefinition>& services, Now now,
                             const SeparateChecks& checks) {
  // Old separate checks go first and new ones come last, so that an id can move to or from a service.
  for (const auto& old : std::exchange(configured_checks_, {})) {
    const auto is_same = [&](const auto& next) {
      return next.first == old.second.service && next.second.id == old.first;
    };
    if (std::ranges::none_of(checks, is_same)) (void)remove_check(old.first);
  }
  std::set<std::string> wanted;
  for (const ServiceDefinition& service : services) {
    wanted.insert(service.instance.id.empty() ? service.instance.service : service.instance.id);
  }
  std::vector<std::string> gone;
  for (const auto& [id, entry] : entries_) {
    if (entry.configured && !wanted.contains(id)) gone.push_back(id);
  }
  for (const std::string& id : gone) erase(id);
  for (const ServiceDefinition& service : services) {
    if (const auto added = apply_quietly(Registration{service, OtherChecks::keep_added, true}, now); !added)
      lines_.push_back({LogLevel::error, "not registered: " + describe(added.error())});
  }
  for (const auto& [service, check] : checks) {
    if (const auto added = add_configured_check({.service = service, .check = check, .configured = true}, now);
        !added)
      lines_.push_back({LogLevel::error, "not registered: " + describe(added.error())});
  }
}

Result<void> ServiceTable::add_configured_check(AddedCheck added, Now now) {
  if (added.check.name.empty()) added.check.name = added.check.id;
  if (auto error = refusal_of(added.check, added.service)) return Failure(*std::move(error));
  if (find(added.service) != nullptr) {
    if (auto applied = apply_quietly(added, now); !applied) return applied;
  }
  configured_checks_.emplace(added.check.id, added);
  return {};
}

bool ServiceTable::apply_to(ServiceEntry& entry, const ServiceChange& change, double spread, Time now) const {
  const bool is_new = std::holds_alternative<Registration>(change) && entry.id().empty();
  const bool has_changed = entry.apply(change, spread, now);
  if (!is_new) return has_changed;
  for (const auto& [id, added] : configured_checks_) {
    if (added.service == entry.id()) entry.apply(added, spread, now);
  }
  return true;
}

void ServiceTable::set_critical_machine_checks(std::vector<std::string> names) {
  critical_machine_checks_ = std::move(names);
  changed_.insert("");
}

std::optional<Error> ServiceTable::refusal_of(const CheckDefinition& check, const std::string& service) const {
  const std::string_view id = check.id;
  if (id.empty()) return Error{Errc::invalid_argument, "the check has no id", "give it an id or a name"};
  if (is_reserved_check_id(id)) {
    return Error{Errc::invalid_argument, "the agent itself uses ids like " + quoted_id(id), "choose another id"};
  }
  const auto configured = configured_checks_.find(check.id);
  if (configured != configured_checks_.end() && configured->second.service != service)
    return is_configured_check(id);
  const auto other = owners_.find(check.id);
  if (other == owners_.end()) {
    if (owners_.size() < kAllChecksMax) return std::nullopt;
    return Error{Errc::wrong_state, "this agent has " + std::to_string(kAllChecksMax) + " checks already",
                 "deregister some"};
  }
  if (other->second == service) return std::nullopt;
  const std::string owner = other->second.empty() ? "this member" : quoted_id(other->second);
  return Error{Errc::invalid_argument, "the check " + quoted_id(id) + " belongs to " + owner, "choose another id"};
}

std::optional<Error> ServiceTable::refusal_of(const ServiceChange& change, const std::string& id) const {
  const ServiceEntry* before = find(id);
  const auto* registration = std::get_if<Registration>(&change);
  if (registration == nullptr) {
    if (before == nullptr) return unknown_id("service", id, entries_, hides_ids);
    const auto* added = std::get_if<AddedCheck>(&change);
    if (added == nullptr) return std::nullopt;
    if (configured_checks_.contains(added->check.id)) return is_configured_check(added->check.id);
    return is_defined_with(*before, added->check.id) ? is_configured(id) : refusal_of(added->check, id);
  }
  // Without a caller who would get the error, an invalid address makes the instance critical instead.
  ServiceInstance checked = registration->service.instance;
  if (registration->configured || registration->restored) checked.address.clear();
  if (auto error = fault_of(checked)) return error;
  if (before != nullptr && before->configured && !registration->configured) return is_configured(id);
  if (before == nullptr && entries_.size() > kInstancesMax) {  // one entry is the member
    return Error{Errc::wrong_state, "this agent has " + std::to_string(kInstancesMax) + " services already",
                 "deregister some, or start another agent"};
  }
  std::set<std::string_view> ids;
  for (const CheckDefinition& check : registration->service.checks) {
    if (auto error = refusal_of(check, id)) return error;
    if (!ids.insert(check.id).second)
      return Error{Errc::invalid_argument, "two checks have the id " + quoted_id(check.id), "give each its own"};
  }
  return std::nullopt;
}

Result<ServiceInstance> ServiceTable::preview(ServiceChange change, Now now) const {
  const std::string id = complete(change);
  if (auto error = refusal_of(change, id)) return Failure(*std::move(error));
  const ServiceEntry* before = find(id);
  ServiceEntry entry = before == nullptr ? ServiceEntry{} : *before;
  apply_to(entry, change, 0, now.steady);
  if (std::holds_alternative<Maintenance>(change)) return made_to_fit(published(entry));
  return published(entry);
}

Result<void> ServiceTable::apply(ServiceChange change, Now now) {
  const std::string id = complete(change);
  if (auto error = refusal_of(change, id)) return Failure(*std::move(error));
  const auto [place, is_new] = entries_.try_emplace(id);
  ServiceEntry& entry = place->second;
  const auto* registration = std::get_if<Registration>(&change);
  if (!is_new && !entry.configured && registration != nullptr && registration->configured) log_replaced(entry);
  const double spread = static_cast<double>(random_()) / static_cast<double>(std::minstd_rand::max());
  for (const auto& [check_id, check] : entry.checks) unindex(entry, check);
  const bool has_changed = apply_to(entry, change, spread, now.steady);
  for (const auto& [check_id, check] : entry.checks) index(entry, check);
  set_wait(entry, kNever);
  changed_.insert(id);
  unsaved_ = unsaved_ || has_changed;
  if (registration != nullptr && has_changed && !entry.address_error.empty())
    log(Health::critical, entry.title() + ": critical: " + entry.address_error);
  if (const auto& instance = entry.definition.instance; is_new && consul_name_of(instance) != instance.service)
    lines_.push_back({LogLevel::info, "outside Consul's API, " + quoted_id(consul_name_of(instance)) +
                                          " is called " + instance.service});
  if (const auto* begun = std::get_if<Maintenance>(&change); begun != nullptr && has_changed) {
    const std::string why = begun->reason.empty() ? "" : ": " + begun->reason;
    lines_.push_back({LogLevel::info, entry.title() + ": in maintenance" + why});
  }
  return {};
}

// Nobody waits for an answer, so the instance can wait for its checks.
Result<void> ServiceTable::apply_quietly(ServiceChange change, Now now) {
  const std::string id = complete(change);
  if (auto done = apply(std::move(change), now); !done) return done;
  ServiceEntry& entry = entries_.at(id);
  if (!id.empty() && entry.is_awaited()) set_wait(entry, later(now.steady, kFirstResultsWithin));
  return {};
}

void ServiceTable::set_wait(ServiceEntry& entry, Time until) {
  waits_.erase({entry.waits_until, entry.id()});
  entry.waits_until = until;
  if (until != kNever) waits_.emplace(until, entry.id());
}

void ServiceTable::erase(const std::string& id) {
  const auto entry = entries_.find(id);
  for (const auto& [check_id, check] : entry->second.checks) unindex(entry->second, check);
  set_wait(entry->second, kNever);
  changed_.insert(id);
  unsaved_ = true;
  entries_.erase(entry);
}

Result<void> ServiceTable::remove(const std::string& id) {
  const ServiceEntry* entry = id.empty() ? nullptr : find(id);
  if (entry == nullptr) return Failure(unknown_id("service", id, entries_, hides_ids));
  if (entry->configured) return Failure(is_configured(id));
  erase(id);
  return {};
}

std::optional<std::string> ServiceTable::owner_of(const std::string& check) const {
  if (const auto owner = owners_.find(check); owner != owners_.end()) return owner->second;
  if (check.starts_with(kInstanceMaintenanceId) || check.starts_with(kProcessCheckId))
    return check.substr(check.find(':') + 1);
  if (is_reserved_check_id(check)) return "";
  return std::nullopt;
}

Result<void> ServiceTable::remove_check(const std::string& id) {
  if (configured_checks_.contains(id)) return Failure(is_configured_check(id));
  if (const auto owner = owners_.find(id); owner != owners_.end()) {
    ServiceEntry& entry = entries_.at(owner->second);
    if (!entry.checks.at(id).configured && is_defined_with(entry, id)) return Failure(is_configured(entry.id()));
    unindex(entry, entry.checks.at(id));
    std::erase_if(entry.definition.checks, [&](const CheckDefinition& own) { return own.id == id; });
    entry.checks.erase(id);
    changed_.insert(entry.id());
    unsaved_ = true;
    return {};
  }
  // The ids of the agent's own checks end with that of their instance.
  const bool is_of_instance = id.starts_with(kInstanceMaintenanceId) || id.starts_with(kProcessCheckId);
  if (const ServiceEntry* entry = find(is_of_instance ? id.substr(id.find(':') + 1) : "")) {
    for (const CheckStatus& check : checks_of(*entry)) {
      if (check.definition.id != id) continue;
      if (check.kind == kMaintenanceCheck) return end_maintenance(entry->id());
      return fail(Errc::wrong_state, "the agent itself makes the check " + quoted_id(id) + ": " + check.output,
                  is_of_instance ? "start the service, or deregister it"
                                 : "remove it from critical_machine_checks, and reload");
    }
  }
  return Failure(unknown_id("check", id, owners_, hides_ids));
}

Result<void> ServiceTable::end_maintenance(const std::string& id) {
  const auto entry = entries_.find(id);
  if (entry == entries_.end()) return Failure(unknown_id("service", id, entries_, hides_ids));
  if (!std::exchange(entry->second.maintenance, std::nullopt)) return {};
  lines_.push_back({LogLevel::info, entry->second.title() + ": maintenance has ended"});
  changed_.insert(id);
  unsaved_ = true;
  return {};
}

const CheckDefinition& ServiceTable::definition_of(const std::string& check) const {
  return entries_.at(owners_.at(check)).checks.at(check).state.definition();
}

std::vector<std::string> ServiceTable::renamed_ttl_checks(const std::string& id) const {
  std::vector<std::string> found;
  const std::string renamed = id + ":";
  for (auto other = owners_.lower_bound(renamed); other != owners_.end() && other->first.starts_with(renamed);
       ++other) {
    const CheckDefinition& definition = definition_of(other->first);
    if (definition.kind == CheckKind::ttl && definition.original_id == id) found.push_back(other->first);
  }
  return found;
}

Result<void> ServiceTable::report(const std::string& id, Health health, std::string_view output, Now now) {
  if (!owners_.contains(id)) return Failure(unknown_id("check", id, owners_, hides_ids));
  // A program does not know that its check was renamed.
  std::vector<std::string> reported = renamed_ttl_checks(id);
  if (definition_of(id).kind == CheckKind::ttl) reported.insert(reported.begin(), id);
  if (reported.empty()) return Failure(takes_no_reports(id, definition_of(id)));
  for (const std::string& check_id : reported) {
    update(check_id, [&](Check& check) {
      // A disk should not be written to with each report. At least half of the time to live survives a crash.
      if (check.saved_until < later(now.steady, check.state.definition().ttl / 2)) renewed_ = true;
      return check.state.on_result(health, output, now);
    });
  }
  return {};
}

// ---- indexes ----

void ServiceTable::index(const ServiceEntry& entry, const Check& check) {
  const RunningCheck& state = check.state;
  const CheckDefinition& definition = state.definition();
  owners_.emplace(definition.id, entry.id());
  if (definition.kind == CheckKind::alias) followers_.emplace(definition.target, definition.id);
  if (const Time timer = timer_of(entry, state); timer != kNever) timers_.emplace(timer, definition.id);
  if (check.run != 0) {
    runs_.emplace(check.run, definition.id);
    ended_.erase(check.run);
    descriptors_ += descriptors_of(definition);
  } else if (state.is_probe()) {
    due_.emplace(state.deadline(), definition.id);
  }
}

void ServiceTable::unindex(const ServiceEntry& entry, const Check& check) {
  const CheckDefinition& definition = check.state.definition();
  owners_.erase(definition.id);
  followers_.erase({definition.target, definition.id});
  timers_.erase({timer_of(entry, check.state), definition.id});
  due_.erase({check.state.deadline(), definition.id});
  if (runs_.erase(check.run) == 0) return;
  ended_.insert(check.run);
  descriptors_ -= descriptors_of(definition);
}

// ---- inputs ----

void ServiceTable::on_result(std::uint64_t run, const Probed& found, Now now) {
  const auto running = runs_.find(run);
  if (running == runs_.end()) return;
  update(std::string(running->second), [&](Check& check) {
    check.run = 0;
    return check.state.on_result(found.health, found.output, now);
  });
}

void ServiceTable::on_listener(const std::string& id, Listening found, Now now) {
  const auto place = entries_.find(id);
  if (place == entries_.end() || place->second.listening == found) return;
  ServiceEntry& entry = place->second;
  const std::optional<Listening> before = std::exchange(entry.listening, found);
  changed_.insert(id);
  if (found.listens && !std::exchange(entry.had_listener, true)) unsaved_ = true;
  // A port that was never open may be forwarded to a container.
  const bool is_deserted = entry.had_listener && found.is_local && !found.listens;
  if (std::exchange(entry.is_deserted, is_deserted) != is_deserted) {
    unsaved_ = true;
    const char* better =
        found.listens ? ": somebody listens again" : ": its address is not on this machine any more";
    log(is_deserted ? Health::critical : Health::passing,
        entry.title() + (is_deserted ? ": critical: " + nobody_listens(entry.definition.instance.port) : better));
  }
  if (!found.listens || !before || before->listens) return;
  for (const auto& named : entry.checks) {
    update(named.first, [&](Check& check) {
      check.state.run_soon(now.steady);
      return false;
    });
  }
}

void ServiceTable::on_machine(const std::vector<MachineCheck>& checks) {
  for (const MachineCheck& check : checks) {
    const auto before = machine_.find(check.id);
    const Health was = before == machine_.end() ? Health::passing : before->second.found.health;
    machine_.insert_or_assign(check.id, check);
    changed_.insert("");
    if (check.found.health == was) continue;
    const bool counts = is_among(check, critical_machine_checks_);
    const Health health = health_of(check, counts);
    log(health, check.name + ": " + name_of(health) + ": " + check.found.output);
    unsaved_ = unsaved_ || counts;
  }
}

std::vector<ServiceTable::Run> ServiceTable::on_time(Now now) {
  while (!timers_.empty() && timers_.begin()->first <= now.steady)
    on_timer(std::string(timers_.begin()->second), now);
  while (!waits_.empty() && waits_.begin()->first <= now.steady) {
    ServiceEntry& entry = entries_.at(waits_.begin()->second);
    set_wait(entry, kNever);
    changed_.insert(entry.id());
  }
  if (!followers_.empty()) follow_aliases(now);
  // If descriptors are short, the check that has waited longest comes first.
  std::vector<Run> started;
  while (!due_.empty() && due_.begin()->first <= now.steady && descriptors_ < descriptors_max_) {
    update(std::string(due_.begin()->second), [&](Check& check) {
      check.state.on_start(now.steady);
      check.run = ++numbers_;
      started.push_back({check.run, check.state.definition(), check.state.health()});
      return false;
    });
  }
  return started;
}

Time ServiceTable::next_deadline() const {
  const auto first = [](const Deadlines& all) { return all.empty() ? kNever : all.begin()->first; };
  return first_of(first(timers_), first(waits_), descriptors_ < descriptors_max_ ? first(due_) : kNever);
}

void ServiceTable::on_timer(const std::string& id, Now now) {
  const ServiceEntry& entry = entries_.at(owners_.at(id));
  const RunningCheck& state = entry.checks.at(id).state;
  if (deregistration_of(entry, state) > now.steady)
    return update(id, [&](Check& check) { return check.state.maybe_expire(now); });
  lines_.push_back({LogLevel::warning, entry.title() + ": deregistered, because " + quoted_id(id) +
                                           " was critical for " +
                                           base::duration_text(state.definition().deregister_after)});
  erase(std::string(entry.id()));
}

// The health of an alias is the worst of its instance, and of all that this one follows in turn. It is computed
// again from the other checks, so that a circle of aliases cannot keep itself critical.
void ServiceTable::follow_aliases(Now now) {
  std::map<std::string, Health> worst;  // of the changed entries, and of all that follow them
  std::vector<std::string> ahead(changed_.begin(), changed_.end());
  const auto take_next = [&] {
    std::string id = std::move(ahead.back());
    ahead.pop_back();
    return id;
  };
  const auto for_followers = [&](const std::string& id, const auto& visit) {
    for (auto follower = followers_.lower_bound({id, ""}); follower != followers_.end() && follower->first == id;
         ++follower)
      visit(owners_.at(follower->second));
  };
  while (!ahead.empty()) {
    const std::string id = take_next();
    if (worst.emplace(id, Health::passing).second)
      for_followers(id, [&](const std::string& follower) { ahead.push_back(follower); });
  }
  const auto health_of_target = [&](const std::string& id) {
    if (const auto known = worst.find(id); known != worst.end()) return known->second;
    const ServiceEntry* entry = find(id);
    return entry == nullptr ? Health::critical : worst_of(entry->statuses());
  };
  for (auto& [id, health] : worst) {
    ahead.push_back(id);
    const ServiceEntry* entry = find(id);
    if (entry == nullptr || entry->maintenance || entry->is_deserted || !entry->address_error.empty()) {
      health = Health::critical;
      continue;
    }
    for (const auto& [check_id, check] : entry->checks) {
      const CheckDefinition& definition = check.state.definition();
      const bool is_alias = definition.kind == CheckKind::alias;
      health = std::max(health, is_alias ? health_of_target(definition.target) : check.state.health());
    }
  }
  while (!ahead.empty()) {
    const std::string id = take_next();
    for_followers(id, [&](const std::string& follower) {
      if (worst.at(follower) >= worst.at(id)) return;
      worst.at(follower) = worst.at(id);
      ahead.push_back(follower);
    });
  }
  for (const auto& affected : worst) {
    const ServiceEntry* entry = find(affected.first);
    if (entry == nullptr) continue;
    for (const auto& named : entry->checks) {
      const RunningCheck& state = named.second.state;
      if (state.definition().kind != CheckKind::alias) continue;
      const std::string& target = state.definition().target;
      const Health health = health_of_target(target);
      if (state.checked() && state.health() == health) continue;
      const std::string output = find(target) != nullptr ? find(target)->title() + " is " + name_of(health)
                                                         : "this agent has no service " + quoted_id(target);
      update(named.first, [&](Check& check) { return check.state.on_result(health, output, now); });
    }
  }
}

// ---- outputs ----

const ServiceEntry* ServiceTable::find(const std::string& id) const {
  const auto entry = entries_.find(id);
  return entry == entries_.end() ? nullptr : &entry->second;
}

std::vector<LocalInstance> ServiceTable::instances() const {
  std::vector<LocalInstance> all;
  for (const auto& [id, entry] : entries_) {
    if (!id.empty()) all.push_back(entry.local());
  }
  return all;
}

std::vector<CheckStatus> ServiceTable::machine_checks() const {
  std::vector<CheckStatus> all;
  for (const auto& [id, check] : machine_) {
    all.push_back(own_check(id, check.name, "machine", check.found.output));
    all.back().counts = is_among(check, critical_machine_checks_);
    all.back().health = health_of(check, all.back().counts);
  }
  return all;
}

std::vector<CheckStatus> ServiceTable::checks_of(const ServiceEntry& entry) const {
  std::vector<CheckStatus> all = entry.statuses();
  if (!entry.id().empty()) return all;
  for (CheckStatus& check : machine_checks()) {
    if (check.counts && check.health != Health::passing) all.push_back(std::move(check));
  }
  return all;
}

ServiceInstance ServiceTable::published(const ServiceEntry& entry) const {
  ServiceInstance instance = entry.definition.instance;
  if (!entry.address_error.empty()) instance.address = kInvalidAddress;
  std::vector<CheckStatus> checks = checks_of(entry);
  instance.health = worst_of(checks);
  instance.listens = entry.listening && entry.listening->at_member;
  instance.checks.clear();
  for (CheckStatus& check : checks) {
    CheckDefinition& definition = check.definition;
    instance.checks.push_back({std::move(definition.id), std::move(definition.name), std::move(check.kind),
                               check.health, std::move(definition.notes)});
  }
  return instance;
}

std::optional<ServiceInstance> ServiceTable::to_publish(const std::string& id) const {
  const ServiceEntry& entry = entries_.at(id);
  if (entry.waits_until != kNever && entry.is_awaited()) return std::nullopt;
  return made_to_fit(published(entry));
}

// ---- the log ----

void ServiceTable::log_replaced(const ServiceEntry& entry) {
  lines_.push_back({LogLevel::warning,
                    entry.title() + ": the configuration has this id, and replaces what was registered with it"});
}

void ServiceTable::log(Health health, std::string text) {
  lines_.push_back({health == Health::passing ? LogLevel::info : LogLevel::warning, std::move(text)});
}

void ServiceTable::note(const ServiceEntry& entry, const Check& check) {
  changed_.insert(entry.id());
  unsaved_ = true;
  const RunningCheck& state = check.state;
  const std::string& id = state.definition().id;
  std::string text = entry.title() + ": ";
  if (id != "service:" + entry.id()) text += id + ": ";
  text += name_of(state.health());
  const std::string output = state.output().substr(0, std::min(state.output().find('\n'), kLoggedOutputBytesMax));
  if (state.health() != Health::passing && !output.empty()) text += ": " + output;
  log(state.health(), std::move(text));
}

}  // namespace hearsay::agent
