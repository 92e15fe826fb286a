// Reads the real time, for nodes on a real machine.
//
// The steady part includes the time for which the machine was suspended (CLOCK_BOOTTIME), because a laptop that
// slept for an hour has been silent for an hour. Invariant: the steady part never goes back.
#pragma once

#include <algorithm>

#include "hearsay/time.h"

namespace hearsay::net {

// Returns the latest reading so far, so that time never goes back.
class NeverBack {
 public:
  Time pass(Time reading) { return latest_ = std::max(latest_, reading); }

 private:
  Time latest_{};
};

// Belongs to one thread.
class SystemClock {
 public:
  Now now();

 private:
  NeverBack steady_;
};

}  // namespace hearsay::net
