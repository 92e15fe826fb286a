// The instances and checks of this agent, and what follows from them: the health of each instance, the next run of
// each check, the lines for the log. Has no timer, network or file; LocalServices has these.
//
// After any input, call on_time(). It brings everything up to date, and returns the checks to run.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/checks/check.h"
#include "agent/checks/local_services.h"
#include "agent/checks/machine.h"
#include "agent/checks/probe.h"
#include "agent/checks/saved_services.h"
#include "hearsay/address.h"
#include "hearsay/host.h"

namespace hearsay::agent {

// So many checks run at the same time; others wait.
inline constexpr std::size_t kRunningChecksMax = 100;

class ServiceTable {
 public:
  struct Run {
    std::uint64_t number;  // for on_result
    CheckDefinition definition;
  };
  struct LogLine {
    LogLevel level;
    std::string text;
  };

  // `seed` spreads the runs of checks.
  explicit ServiceTable(std::uint64_t seed) : random_(static_cast<std::minstd_rand::result_type>(seed)) {}

  // As in LocalServices.
  void configure(const std::vector<ServiceDefinition>& services, Now now);
  Result<void> add(ServiceDefinition service, Now now) { return put(std::move(service), false, now); }
  Result<void> add_check(const std::string& service, CheckDefinition check, Now now);
  Result<void> remove(const std::string& id);
  Result<void> remove_check(const std::string& id);
  Result<void> set_maintenance(const std::string& id, std::optional<std::string> reason);
  Result<void> report(const std::string& check, Health health, std::string_view output, Now now);
  std::vector<LocalInstance> instances() const;
  std::vector<CheckStatus> member_checks() const;

  void on_result(std::uint64_t run, const Probed& found, Now now);
  void on_listener(const std::string& id, bool listens, Now now);
  void on_machine(std::vector<MachineCheck> checks);
  // The address of this member.
  void on_address(const Address& own) { own_ = own; }
  std::vector<Run> on_time(Now now);
  Time next_deadline() const;

  // For each instance that serves on this machine, where its process may listen. Empty before on_address().
  std::map<std::string, std::vector<Address>> places() const;
  // The result of this run is still needed.
  bool awaits(std::uint64_t run) const;
  bool has(const std::string& id) const { return instances_.contains(id); }
  // What to tell the cluster. A new instance is left out until its checks have run, for at most a second: it would
  // otherwise be critical for a moment, after each restart of the agent.
  std::vector<ServiceInstance> to_publish() const;
  Health member_health() const;

  // Whether to_publish() or places() may have changed since the last call.
  bool take_changed() { return std::exchange(changed_, false); }
  std::vector<LogLine> take_lines() { return std::exchange(lines_, {}); }

  // Whether to_save() has something that must survive a crash.
  bool must_save() const { return unsaved_; }
  // When to call to_save(): at most once a second, because it describes everything anew. kNever: nothing has
  // changed.
  Time next_save() const { return unsaved_ ? save_from_ : kNever; }
  SavedServices to_save(Now now);
  // Continues with what was saved. Instances that are there already win.
  void restore(const SavedServices& saved, Now now);

 private:
  struct Instance {
    ServiceDefinition definition;
    bool configured = false;
    std::optional<std::string> maintenance;
    bool is_deserted = false;           // nobody listens on its port any more
    std::optional<Time> waits_until{};  // for the first results of its checks
  };
  struct Check {
    std::string service;
    bool was_added = false;  // by itself, so it stays when its instance is registered again
    std::uint64_t number = 0;
    RunningCheck check;
    Time saved_until{};  // what the file has is valid until then
  };

  Result<void> put(ServiceDefinition service, bool configured, Now now);
  void put_check(const std::string& service, const CheckDefinition& definition, bool was_added, Now now);
  void erase(const std::string& id);
  std::optional<Error> fault_of_check(const CheckDefinition& check, const std::string& service) const;
  std::vector<Address> places_of(const ServiceInstance& instance) const;
  std::size_t running() const;
  std::vector<Run> start_due(Time now);
  void deregister_critical(Time now);
  void follow_aliases(Now now);
  std::string title(const std::string& service) const;
  void log_replaced(const std::string& id);
  void log(Health health, std::string text);
  void note(const Check& check);

  std::minstd_rand random_;
  std::map<std::string, Instance> instances_;
  std::map<std::string, Check> checks_;  // by id
  std::vector<MachineCheck> machine_;
  std::optional<std::string> maintenance_;  // of the whole member
  Address own_{};
  std::uint64_t numbers_ = 0;
  std::vector<LogLine> lines_;
  bool changed_ = false;
  bool unsaved_ = false;
  Time save_from_{};
};

}  // namespace hearsay::agent
