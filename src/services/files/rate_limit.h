// Limits bytes per second. Whoever is allowed may take any amount, and the next one waits until that is paid off.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "hearsay/time.h"

namespace hearsay::services::files {

class RateLimit {
 public:
  // 0: no limit.
  void set(std::uint64_t bytes_per_second) {
    if (bytes_per_second != rate_) free_at_ = {};
    rate_ = bytes_per_second;
  }
  std::uint64_t rate() const { return rate_; }
  bool allows(Time now) const { return now >= free_at_; }
  Time free_at() const { return free_at_; }
  // `slack`: how much unused time may be made up for, because the caller comes only so often.
  void take(Time now, std::uint32_t bytes, Duration slack) {
    if (rate_ != 0) free_at_ = std::max(free_at_, now - slack) + cost_of(bytes);
  }
  // These bytes were taken, but are not needed after all.
  void give_back(std::uint32_t bytes) {
    if (rate_ != 0) free_at_ -= cost_of(bytes);
  }

 private:
  Duration cost_of(std::uint32_t bytes) const {
    return Duration(static_cast<Duration::rep>(std::uint64_t{bytes} * 1'000'000'000 / rate_));
  }

  std::uint64_t rate_ = 0;
  Time free_at_{};
};

}  // namespace hearsay::services::files
