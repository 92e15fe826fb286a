// A copy of a node's members that any thread may read. Only the loop's thread builds it.
//
// Copying a large cluster after each change would be too expensive. So a reader needs a new snapshot only if the
// members have changed since the last one, and that one is older than kAgeMax, or has expired. It expires with each
// notice and each end of a command, so a reader that was told of a change also sees it.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include "hearsay/node.h"

namespace hearsay::host {

class MemberSnapshot {
 public:
  using Members = std::shared_ptr<const std::vector<Member>>;
  static constexpr std::chrono::milliseconds kAgeMax{50};

  // ---- on the loop's thread ----

  void on_version(std::uint64_t version) { node_version_.store(version, std::memory_order_release); }
  void build(const Node& node);
  void expire();

  // ---- on any thread ----

  Members get() const;
  bool is_fresh() const;

 private:
  std::atomic<std::uint64_t> node_version_ = 0;
  mutable std::mutex mutex_;  // guards the members below
  Members members_;
  std::uint64_t version_ = 0;
  std::chrono::steady_clock::time_point built_at_;
};

}  // namespace hearsay::host
