// How long to wait after a failed system call: 5 ms, doubling to 1 s (memberlist tcpListen).
#pragma once

#include <algorithm>

#include "hearsay/time.h"

namespace hearsay::net {

class Backoff {
 public:
  static constexpr Duration kFirst = std::chrono::milliseconds(5);
  static constexpr Duration kMax = std::chrono::seconds(1);

  Duration next() { return wait_ = wait_ == Duration::zero() ? kFirst : std::min(wait_ * 2, kMax); }
  void reset() { wait_ = Duration::zero(); }

 private:
  Duration wait_{};
};

}  // namespace hearsay::net
