// The agent's own checks of its machine: disk, memory, load, clock, and whether the agent itself gets to run.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "agent/checks/probe.h"

namespace hearsay::agent {

struct MachineCheck {
  std::string id;    // "machine:disk"
  std::string name;  // "Disk of /var/lib/hearsay"
  Probed found;
};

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
