// A Lamport clock (Lamport 1978; Serf lamport.go). There are three: one orders join and leave intents across the
// cluster, one user events, and one queries.
#pragma once

#include <algorithm>

#include "base/pace.h"
#include "hearsay/ids.h"

namespace hearsay::component {

// Messages can move the clock by so much in a second. No correct cluster needs more, and if our clock ran far
// ahead, other members would not believe it.
inline constexpr std::uint64_t kLamportPerSecond = std::uint64_t{1} << 32;
// The highest time that is taken over from a peer's answer. Above it only messages move the clock.
inline constexpr std::uint64_t kLamportAnswerMax = std::uint64_t{1} << 62;

class LamportClock {
 public:
  explicit LamportClock(LamportTime start) : time_(start) {}

  LamportTime reading() const { return time_; }
  // Returns the time for a message of this node, and advances the clock.
  LamportTime tick() {
    const LamportTime now = time_;
    ++time_.value;
    return now;
  }
  // Moves the clock past `seen`. False: `seen` is too far ahead to be believed, and nothing changes.
  bool witness(Time now, LamportTime seen) {
    if (!pace_.allows(now, time_.value, seen.value, kLamportPerSecond)) return false;
    pass(seen);
    return true;
  }
  // Moves the clock past a time that a peer has answered.
  void follow(LamportTime seen) { pass({std::min(seen.value, kLamportAnswerMax)}); }
  // A peer tells what its clock reads: the time of its next message. `asked`: it answers our request. False: it is
  // not believed.
  bool learn(Time now, LamportTime reading, bool asked) {
    if (reading.value == 0) return true;
    const LamportTime seen{reading.value - 1};
    if (!asked) return witness(now, seen);
    follow(seen);
    return true;
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(time_, pace_);
  }

 private:
  void pass(LamportTime seen) {
    if (seen >= time_) time_.value = seen.value + 1;
  }

  LamportTime time_;
  base::Pace pace_;
};

}  // namespace hearsay::component
