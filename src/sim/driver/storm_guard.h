// Ends a run in which members answer each other's packets without end. Simulated time would hardly advance, so the
// run would never report anything.
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include "hearsay/time.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {

class StormGuard {
 public:
  struct Storm {
    Place sender;
  };

  // Throws Storm.
  void on_sent(Place from, Duration at, std::size_t nodes) {
    if (at >= second_ends_) {
      second_ends_ = at + std::chrono::seconds(1);
      sent_.clear();
    }
    if (sent_.size() <= from) sent_.resize(from + 1);
    if (++sent_[from] > kPacketsMax + kPacketsMaxForEachNode * nodes) throw Storm{from};
  }

 private:
  // From one node within a second. That is far above what any plan causes.
  static constexpr std::uint64_t kPacketsMax = 50'000;
  static constexpr std::uint64_t kPacketsMaxForEachNode = 100;

  Duration second_ends_{};
  std::vector<std::uint64_t> sent_;
};

}  // namespace hearsay::sim
