// The agent's own checks of its machine: disk, memory, load, clock, and whether the agent itself gets to run.
//
// They are guesses about the services of the machine, so they only count if the operator chooses them.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "agent/checks/probe.h"

namespace hearsay::agent {

// The ids of the checks are this prefix and one of these names.
inline constexpr std::string_view kMachineCheckId = "machine:";
inline constexpr std::string_view kMachineCheckNames[] = {"agent", "clock", "disk", "load", "memory"};

struct MachineCheck {
  std::string id;    // "machine:disk"
  std::string name;  // "Disk of /var/lib/hearsay"
  Probed found;
};

bool is_among(const MachineCheck& check, const std::vector<std::string>& names);
// A check that does not count is never worse than a warning. One that counts is critical at its worst level.
Health health_of(const MachineCheck& check, bool counts);

// Belongs to the loop's thread.
class Machine {
 public:
  // `disk`: a path on the disk that is checked; empty: none. `changed` is called when the health of a check
  // changes.
  Machine(boost::asio::io_context& loop, std::string disk, std::function<void()> changed);
  ~Machine();
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  std::vector<MachineCheck> checks() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hearsay::agent
