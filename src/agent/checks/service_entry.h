// One instance of this agent with its checks, or the whole member with its own. A plain value, so that a change can
// be tried on a copy.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "agent/checks/check.h"
#include "agent/checks/listening.h"
#include "agent/checks/local_services.h"

namespace hearsay::agent {

// Ids of the checks that the agent makes itself, or how they begin.
inline constexpr std::string_view kMemberMaintenanceId = "_node_maintenance";
inline constexpr std::string_view kInstanceMaintenanceId = "_service_maintenance:";
inline constexpr std::string_view kProcessCheckId = "process:";

// The changes that need room in the member's published values.
struct Registration {
  ServiceDefinition service;
  OtherChecks others = OtherChecks::keep_added;
  bool configured = false;
  bool restored = false;  // from the last run
};
struct AddedCheck {
  std::string service;  // empty: the whole member
  CheckDefinition check;
  bool configured = false;
};
struct Maintenance {
  std::string service;  // empty: the whole member
  std::string reason;
};
using ServiceChange = std::variant<Registration, AddedCheck, Maintenance>;

// Fills in the ids and names that were left out, as Consul does, and returns the id of the entry.
std::string complete(ServiceChange& change);

struct ServiceEntry {
  struct Check {
    RunningCheck state;
    bool was_added = false;   // by itself, so it is not a part of `definition`
    std::uint64_t run = 0;    // 0: it does not run
    Time saved_until{};       // the report in the file is valid until then
    bool configured = false;  // added by a file, so no registration changes it
  };

  const std::string& id() const { return definition.instance.id; }  // empty: the whole member
  // `spread`: as for RunningCheck. False: nothing has changed. REQUIRES: the change is complete.
  bool apply(const ServiceChange& change, double spread, Time now);

  // Its maintenance, its invalid address and its missing listener come first.
  std::vector<CheckStatus> statuses() const;
  LocalInstance local() const;
  // One of its checks must run before its health is known.
  bool is_awaited() const;
  // For the log: "web1 (web) on port 80".
  std::string title() const;

  ServiceDefinition definition;
  bool configured = false;
  std::optional<std::string> maintenance;
  std::string address_error;            // why no client can reach its address; empty: it is valid
  std::map<std::string, Check> checks;  // by id
  std::optional<Listening> listening;   // none: not known yet
  bool had_listener = false;            // on its present port, also before a restart of the agent
  bool is_deserted = false;             // nobody listens there any more
  Time waits_until = kNever;            // for the first results of its checks, before it is published
};

// The status of a check that the agent makes itself.
CheckStatus own_check(std::string id, std::string name, std::string_view kind, std::string output);
Health worst_of(const std::vector<CheckStatus>& checks);
std::string nobody_listens(std::uint16_t port);

}  // namespace hearsay::agent
