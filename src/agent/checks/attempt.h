// One run of a check, of one kind. probe() limits its time, and the length of what it says.
#pragma once

#include <functional>

#include "agent/checks/probe.h"

namespace hearsay::agent {

// Belongs to the loop's thread. Destroying it ends it, and no call follows.
class Attempt {
 public:
  using Done = std::function<void(Probed)>;
  virtual ~Attempt() = default;
  // Called once. Calls `done` at most once, at once or later.
  virtual void start(Done done) = 0;
  // The result if the time is over now.
  virtual Probed out_of_time() const = 0;
};

}  // namespace hearsay::agent
