// The services of this agent: their definitions, checks and results. Publishes each change of health, and nothing
// else. The output of checks stays here.
//
// Instances come from the configuration, or were registered over HTTP. The latter are saved in the data directory.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/checks/definition.h"
#include "agent/cluster.h"
#include "agent/log.h"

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
  std::string output;               // of the last run, at most 4 KiB
  std::uint64_t flaps = 0;          // how often its health has changed
  std::optional<WallTime> checked;  // the last run
  std::string kind;                 // as in CheckResult: "http", "process", "maintenance", ...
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
  // `file`: where registrations are saved; empty: nowhere. Both references must outlive this object.
  LocalServices(boost::asio::io_context& loop, Cluster& cluster, Log& log, std::string file);
  ~LocalServices();
  LocalServices(const LocalServices&) = delete;
  LocalServices& operator=(const LocalServices&) = delete;

  // Registers those of the configuration, and deregisters those that it no longer has. The first call also restores
  // saved registrations.
  void configure(const std::vector<ServiceDefinition>& services);

  // Errors: invalid_argument; wrong_state (the configuration has this id).
  Result<void> add(ServiceDefinition service);
  // Adds a check to an instance, or to the whole member (service ""). Errors: also not_found.
  Result<void> add_check(const std::string& service, CheckDefinition check);
  // Errors: not_found, wrong_state.
  Result<void> remove(const std::string& id);
  Result<void> remove_check(const std::string& id);
  // Takes an instance, or with id "" the whole member, out of the answers; none: ends that. Errors: not_found.
  Result<void> set_maintenance(const std::string& id, std::optional<std::string> reason);
  // The application reports the health of a check of the kind "ttl". Errors: not_found; wrong_state (another kind).
  Result<void> report(const std::string& check, Health health, std::string output);

  // Why the latest changes are not saved, with the cure; empty: they are, or will be soon.
  std::string saving_fault() const;

  // By id.
  std::vector<LocalInstance> instances() const;
  // Checks of the whole member: maintenance, its machine, and those that were added.
  std::vector<CheckStatus> member_checks() const;
  // What these checks make of the member, as others see it.
  Health member_health() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hearsay::agent
