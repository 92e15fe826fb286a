// The part of ServiceTable that carries registrations and their health across a restart of the agent.
#include <algorithm>
#include <chrono>

#include "agent/checks/service_table.h"

namespace hearsay::agent {
namespace {

constexpr Duration kSavePausePerEntry = std::chrono::milliseconds(1);
constexpr Duration kSavePauseMax = std::chrono::seconds(1);

// None: there is nothing to remember. An alias follows from other checks.
std::optional<SavedReport> report_to_save(ServiceEntry::Check& check, Now now) {
  const RunningCheck& state = check.state;
  const bool passes = state.health() == Health::passing;
  if (state.is_probe() && state.is_known()) return SavedReport{state.health(), passes ? "" : state.output()};
  if (state.definition().kind != CheckDefinition::Kind::ttl) return std::nullopt;
  const Time until = state.deadline();
  if (until <= now.steady || until == kNever) return SavedReport{Health::critical, state.output()};
  check.saved_until = until;
  return SavedReport{state.health(), state.output(), now.wall + (until - now.steady)};
}

}  // namespace

Time ServiceTable::next_save() const {
  if (unsaved_) return later(saved_, std::min<Duration>(std::ssize(entries_) * kSavePausePerEntry, kSavePauseMax));
  return renewed_ ? later(saved_, kSavePauseMax) : kNever;
}

SavedServices ServiceTable::to_save(const std::string& boot, Now now) {
  SavedServices saved;
  saved.unread = unread_;
  for (auto& [id, entry] : entries_) {
    const bool is_in_configuration = entry.configured && entry.maintenance == entry.definition.maintenance;
    const bool is_drain = id.empty() && entry.maintenance == kDrains;  // it ends with the agent
    if (entry.maintenance && !is_in_configuration && !is_drain) saved.maintenance[id] = *entry.maintenance;
    if (entry.had_listener) saved.listeners[id] = {entry.definition.instance.port, entry.is_deserted};
    for (auto& [check_id, check] : entry.checks) {
      if (check.was_added && !check.configured) saved.checks.emplace_back(id, check.state.definition());
      if (auto report = report_to_save(check, now)) saved.reports[check_id] = *std::move(report);
    }
    if (entry.configured || id.empty()) continue;
    saved.services.push_back(entry.definition);
    saved.services.back().maintenance.reset();
  }
  for (const auto& [id, check] : machine_) {
    if (is_among(check, critical_machine_checks_) && check.found.health != Health::passing)
      saved.reports[id] = {check.found.health, check.found.output};
  }
  if (!saved.reports.empty() || !saved.listeners.empty()) saved.boot = boot;
  unsaved_ = renewed_ = false;
  saved_ = now.steady;
  return saved;
}

void ServiceTable::restore(const SavedServices& saved, const std::string& boot, Now now) {
  const auto apply_again = [&](ServiceChange change) {
    if (const auto done = apply_quietly(std::move(change), now); !done)
      lines_.push_back({LogLevel::warning, "not registered again: " + describe(done.error())});
  };
  for (const ServiceDefinition& service : saved.services) {
    if (const ServiceEntry* entry = find(service.instance.id)) {
      log_replaced(*entry);
    } else {
      apply_again(Registration{.service = service, .restored = true});
    }
  }
  for (const auto& [service, check] : saved.checks) apply_again(AddedCheck{service, check});
  for (const auto& [id, reason] : saved.maintenance) {
    if (find(id) != nullptr) apply_again(Maintenance{id, reason});
  }
  unread_ = saved.unread;
  for (const auto& [id, entry] : entries_) {
    for (const auto& [check_id, check] : entry.checks) {
      if (is_placeholder(check.state.definition())) note(entry, check);
    }
  }
  const bool has_rebooted = saved.boot != boot;
  for (const auto& [id, report] : saved.reports) restore_report(id, report, has_rebooted, now);
  for (const auto& [id, listener] : saved.listeners) {
    const auto entry = entries_.find(id);
    if (entry == entries_.end() || entry->second.definition.instance.port != listener.port) continue;
    entry->second.had_listener = true;
    entry->second.is_deserted = listener.is_gone || has_rebooted;
  }
}

void ServiceTable::restore_report(const std::string& id, const SavedReport& report, bool has_rebooted, Now now) {
  if (id.starts_with(kMachineCheckId)) {
    MachineCheck check{id, id, {report.health, report.output}};
    if (!has_rebooted && is_among(check, critical_machine_checks_)) machine_.emplace(id, std::move(check));
    return;
  }
  if (!owners_.contains(id)) return;
  update(id, [&](Check& check) {
    RunningCheck& state = check.state;
    if (is_placeholder(state.definition())) return false;
    if (state.definition().kind == CheckDefinition::Kind::ttl) {
      state.restore(report.health, report.output, report.until - now.wall, now.steady);
    } else if (has_rebooted) {
      state.continue_with(Health::critical, "not checked since the machine was started", now.steady);
    } else {
      state.continue_with(report.health, report.output, now.steady);
    }
    return false;
  });
}

}  // namespace hearsay::agent
