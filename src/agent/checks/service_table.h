// The instances and checks of this agent, and what follows from them: the health of each instance, the next run of
// each check, the lines for the log. Has no timer, network or file; LocalServices has these.
//
// After any input, call on_time(). It brings everything up to date, and returns the checks to run. An input costs
// time only for the entries that it concerns. The id "" stands for the whole member.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/checks/machine.h"
#include "agent/checks/probe.h"
#include "agent/checks/saved_services.h"
#include "agent/checks/service_entry.h"
#include "hearsay/host.h"

namespace hearsay::agent {

class ServiceTable {
 public:
  struct Run {
    std::uint64_t number;  // for on_result
    CheckDefinition definition;
    Health health = Health::critical;  // before this run
  };
  struct LogLine {
    LogLevel level;
    std::string text;
  };

  // `seed` spreads the runs of checks. Running checks may use this many file descriptors; others wait.
  ServiceTable(std::uint64_t seed, std::size_t descriptors);

  // As in LocalServices.
  void configure(const std::vector<ServiceDefinition>& services, Now now, const SeparateChecks& checks = {});
  void set_critical_machine_checks(std::vector<std::string> names);
  Result<void> remove(const std::string& id);
  Result<void> remove_check(const std::string& id);
  Result<void> end_maintenance(const std::string& id);
  Result<void> report(const std::string& check, Health health, std::string_view output, Now now);
  std::vector<LocalInstance> instances() const;
  std::vector<CheckStatus> member_checks() const { return checks_of(entries_.at("")); }
  std::vector<CheckStatus> machine_checks() const;
  // Null: there is none.
  const ServiceEntry* find(const std::string& id) const;
  // The id of its instance; "" for a check of the member; none: there is no such check.
  std::optional<std::string> owner_of(const std::string& check) const;
  // The checks with a ttl that had this id, and still get its reports.
  std::vector<std::string> renamed_ttl_checks(const std::string& id) const;

  // What to_publish() would return after this change. Errors: those of apply().
  Result<ServiceInstance> preview(ServiceChange change, Now now) const;
  Result<void> apply(ServiceChange change, Now now);

  void on_result(std::uint64_t run, const Probed& found, Now now);
  void on_listener(const std::string& id, Listening found, Now now);
  void on_machine(const std::vector<MachineCheck>& checks);
  std::vector<Run> on_time(Now now);
  Time next_deadline() const;

  // What to tell the cluster; of the member, only its health and checks. None: nothing yet. An instance from the
  // configuration or the file waits for the first results of its new checks, for at most a second, so that it is
  // not critical for a moment. REQUIRES: find(id).
  std::optional<ServiceInstance> to_publish(const std::string& id) const;

  // The entries that have appeared, changed or disappeared since take_changed().
  const std::set<std::string>& changed() const { return changed_; }
  std::set<std::string> take_changed() { return std::exchange(changed_, {}); }
  void mark_changed(const std::string& id) { changed_.insert(id); }
  // The runs whose results are not needed any more.
  std::set<std::uint64_t> take_ended() { return std::exchange(ended_, {}); }
  std::vector<LogLine> take_lines() { return std::exchange(lines_, {}); }

  // When to call to_save(). It describes everything, so the pause after it grows with the number of instances, up
  // to a second. kNever: nothing has changed that must survive a crash.
  Time next_save() const;
  // `boot` identifies the present run of this machine.
  SavedServices to_save(const std::string& boot, Now now);
  // Continues with what was saved. Instances that are there already win.
  void restore(const SavedServices& saved, const std::string& boot, Now now);

  bool hides_ids = false;  // see LocalServices::hide_ids

 private:
  const CheckDefinition& definition_of(const std::string& check) const;
  using Check = ServiceEntry::Check;
  using Deadlines = std::set<std::pair<Time, std::string>>;

  std::optional<Error> refusal_of(const ServiceChange& change, const std::string& id) const;
  std::optional<Error> refusal_of(const CheckDefinition& check, const std::string& service) const;
  Result<void> add_configured_check(AddedCheck added, Now now);
  // ServiceEntry::apply. A new instance also gets the configured checks that name it.
  bool apply_to(ServiceEntry& entry, const ServiceChange& change, double spread, Time now) const;
  Result<void> apply_quietly(ServiceChange change, Now now);
  void set_wait(ServiceEntry& entry, Time until);
  void erase(const std::string& id);
  std::vector<CheckStatus> checks_of(const ServiceEntry& entry) const;
  ServiceInstance published(const ServiceEntry& entry) const;

  // A check is taken out of the indexes before it changes, and put in again afterwards.
  void index(const ServiceEntry& entry, const Check& check);
  void unindex(const ServiceEntry& entry, const Check& check);
  // Calls `change(check)` in this way. If it returns true, the check has a new health. REQUIRES: it exists.
  template <class Change>
  void update(const std::string& id, const Change& change) {
    ServiceEntry& entry = entries_.at(owners_.at(id));
    Check& check = entry.checks.at(id);
    unindex(entry, check);
    const bool has_new_health = change(check);
    index(entry, check);
    if (has_new_health) note(entry, check);
  }

  void on_timer(const std::string& id, Now now);
  void follow_aliases(Now now);
  void restore_report(const std::string& id, const SavedReport& report, bool has_rebooted, Now now);
  void log_replaced(const ServiceEntry& entry);
  void log(Health health, std::string text);
  void note(const ServiceEntry& entry, const Check& check);

  std::minstd_rand random_;
  std::map<std::string, ServiceEntry> entries_;
  std::map<std::string, MachineCheck> machine_;
  std::vector<std::string> critical_machine_checks_;
  std::map<std::string, AddedCheck> configured_checks_;  // by id; they are not saved, and no client changes them
  UnreadEntries unread_;

  // Indexes, with the ids of checks.
  std::map<std::string, std::string> owners_;                // the entry of each check
  std::set<std::pair<std::string, std::string>> followers_;  // aliases, after the instance that they follow
  std::map<std::uint64_t, std::string> runs_;
  Deadlines due_;     // of runs
  Deadlines timers_;  // of reports, and of deregistrations
  Deadlines waits_;   // ServiceEntry::waits_until, with the ids of entries

  std::size_t descriptors_max_;
  std::size_t descriptors_ = 0;
  std::uint64_t numbers_ = 0;
  std::set<std::uint64_t> ended_;
  std::vector<LogLine> lines_;
  std::set<std::string> changed_;
  bool unsaved_ = false;
  bool renewed_ = false;  // a report lasts much longer than the saved one
  Time saved_{};
};

}  // namespace hearsay::agent
