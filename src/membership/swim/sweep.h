// Decides when a node probes without pauses, because many of its members are gone for certain.
//
// Each member probes one other in each interval. Members that live only for a second end faster than that finds
// them, and before anybody keeps a lifeline to them. Thousands would pile up as alive. But their machines answer:
// they refuse the connection, or another node at that address closes it. While a third of the probes end like that,
// this node *sweeps*. Silence never starts a sweep, so loss and partitions do not.
#pragma once

#include <algorithm>
#include <cstdint>

#include "hearsay/config.h"

namespace hearsay::swim {

class Sweep {
 public:
  // With fewer members that are up, ordinary probes find all of them within seconds.
  static constexpr std::uint32_t kMembersMin = 16;

  bool runs() const { return score_ >= kScoreToRun; }
  // A probe has failed, and the member's machine has refused or closed the connection.
  void on_rejected() { score_ = std::min(score_ + 2, kScoreMax); }
  void on_other_result() { score_ = std::max(score_ - 1, 0); }
  void stop() { score_ = 0; }

  // In a sweep: the time between two probes, and until helpers are asked.
  static Duration step(const SwimConfig& config) { return config.probe_timeout / 25; }
  // In a sweep: how long an ack is still awaited after the connection was rejected.
  static Duration grace(const SwimConfig& config) { return config.probe_timeout / 10; }

  template <class Archive>
  void fields(Archive& archive) {
    if (score_ > 0) archive(score_);
  }

 private:
  static constexpr std::int32_t kScoreToRun = 6;
  static constexpr std::int32_t kScoreMax = 24;

  std::int32_t score_ = 0;
};

}  // namespace hearsay::swim
