// Bounds how much we inflate for others. The sender pays for the compressed bytes, we for the plain ones: 30 kB of
// compressed zeros become 40 MB. So each compressed byte allows some plain bytes. What a message needs beyond that
// is taken from one budget for all senders, which is renewed from time to time.
//
// Member tables become 6 to 12 times longer, so they never need the budget. Very repetitive tags may.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "hearsay/time.h"

namespace hearsay::wire {

class InflationBudget {
 public:
  static constexpr std::size_t kPaidPerByte = 16;
  static constexpr std::size_t kAlwaysPaid = 4096;  // short messages may be as repetitive as they like
  static constexpr Duration kRenewal = std::chrono::seconds(10);

  // `bytes` in each kRenewal, beyond what the compressed bytes allow.
  explicit InflationBudget(std::size_t bytes) : bytes_(bytes), left_(bytes) {}

  void on_time(Time now) {
    if (now < renewal_) return;
    left_ = bytes_;
    renewal_ = later(now, kRenewal);
  }
  // How long the plain form of this many compressed bytes may be now.
  std::size_t allowed(std::size_t packed_bytes) const { return paid(packed_bytes) + left_; }
  void spend(std::size_t packed_bytes, std::size_t plain_bytes) {
    left_ -= std::min(left_, plain_bytes - std::min(plain_bytes, paid(packed_bytes)));
  }

 private:
  static std::size_t paid(std::size_t packed_bytes) { return kAlwaysPaid + kPaidPerByte * packed_bytes; }

  std::size_t bytes_;
  std::size_t left_;
  Time renewal_{};
};

}  // namespace hearsay::wire
