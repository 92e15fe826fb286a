// The services of this agent: their definitions, checks and results. Publishes each change of health, and nothing
// else. The output of checks stays here.
//
// Instances come from the configuration, or were registered over HTTP. The latter are saved in the data directory,
// and so is the health of both.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/checks/definition.h"
#include "agent/log/log.h"
#include "agent/member/cluster.h"

namespace boost::asio {
class io_context;
}

namespace hearsay::agent {

// The reason of a maintenance that ends with the agent (`hearsay leave --drain`).
inline constexpr std::string_view kDrains = "the agent leaves";

// The state of one check.
struct CheckStatus {
  CheckDefinition definition;
  std::string service;  // the id of its instance; empty: it belongs to the whole member
  Health health = Health::critical;
  std::string output;                   // of the last run, at most 4 KiB
  std::uint64_t flaps = 0;              // how often its health has changed
  std::optional<WallTime> checked;      // the last run
  std::string kind;                     // as in CheckResult: "http", "process", "maintenance", ...
  bool counts = true;                   // false: a check of the machine that is only shown
  std::optional<Time> observed_at{};    // see RunningCheck
  std::optional<Time> pending_since{};  // likewise
};

// What a registration does to the checks that its instance has already, and that it does not repeat.
enum class OtherChecks : std::uint8_t {
  keep_added,  // only those stay that were added by themselves
  keep,        // all stay, as in Consul
  remove,      // none stays, and a maintenance ends: Consul's ?replace-existing-checks
};

struct LocalInstance {
  ServiceDefinition definition;
  Health health = Health::critical;  // the worst of its checks; passing without any
  std::vector<CheckStatus> checks;   // that of its maintenance included
  bool configured = false;           // in the configuration, so it cannot be changed over HTTP
};

// Belongs to the loop's thread.
class LocalServices {
 public:
  // Called at once or later, but not after this object was destroyed.
  using Done = std::function<void(const Result<void>&)>;

  // `file`: where registrations are saved; empty: nowhere. Both references must outlive this object.
  LocalServices(boost::asio::io_context& loop, Cluster& cluster, Log& log, std::string file);
  ~LocalServices();
  LocalServices(const LocalServices&) = delete;
  LocalServices& operator=(const LocalServices&) = delete;

  // The address that this member advertises. Ports are not watched without it.
  void set_address(const Address& advertised);
  // Registers those of the configuration, and deregisters those that it no longer has. The first call also restores
  // saved registrations. Each of `checks` runs whenever its instance exists, wherever that is registered.
  void configure(const std::vector<ServiceDefinition>& services,
                 std::vector<std::string> critical_machine_checks = {}, const SeparateChecks& checks = {});

  // These three answer when the change is in the catalogue. After an error, nothing has changed.
  // Errors: invalid_argument; wrong_state (the configuration has this id); those of RegisterService.
  void add(ServiceDefinition service, OtherChecks others, Done done);
  // Adds a check to an instance, or to the whole member (service ""). Errors: also not_found.
  void add_check(std::string service, CheckDefinition check, Done done);
  // Takes an instance, or with id "" the whole member, out of the answers; none: ends that at once. Errors: also
  // not_found.
  void set_maintenance(const std::string& id, std::optional<std::string> reason, Done done);

  // Errors: not_found, wrong_state.
  Result<void> remove(const std::string& id);
  // Removing the check of a maintenance ends it.
  Result<void> remove_check(const std::string& id);
  // The application reports the health of a check of the kind "ttl". Errors: not_found; wrong_state (another kind).
  Result<void> report(const std::string& check, Health health, std::string output);

  // For people: adds to not_found which other members have this id. It reads the whole catalogue.
  Error or_elsewhere(const Error& error, const std::string& id) const;
  // Why the latest changes are not saved, with the cure; empty: they are, or will be soon.
  std::string saving_error() const;

  // By id.
  std::vector<LocalInstance> instances() const;
  std::optional<LocalInstance> instance(const std::string& id) const;
  // Makes errors stop suggesting IDs and members, because some callers may not read them.
  void hide_ids(bool hide);
  // The service of the instance with this ID, and those of registrations that wait to get it.
  std::vector<std::string> services_of(const std::string& id) const;
  // The ids of the instances that a report for this check can change. "" stands for the member.
  std::vector<std::string> owners_of_check(const std::string& id) const;
  // The reason of the maintenance of an instance, or with id "" of the whole member.
  std::optional<std::string> maintenance(const std::string& id) const;
  // All checks of the machine, also those that pass or do not count.
  std::vector<CheckStatus> machine_checks() const;
  // The checks of the whole member, as they are published: its maintenance, those that were added, and those of its
  // machine that count and do not pass.
  std::vector<CheckStatus> member_checks() const;
  // What these checks make of the member, as others see it.
  Health member_health() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hearsay::agent
