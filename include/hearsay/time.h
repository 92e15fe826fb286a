// The core gets the time as a parameter and never reads a clock.
//
// The clock types below have no now(), so core code that tries to read the time does not compile. The driver (real
// or simulated) tells the time with every input.
#pragma once

#include <chrono>
#include <cstdint>

namespace hearsay {

// A span of time, in whole nanoseconds. Every duration of the public interface has this type.
using Duration = std::chrono::nanoseconds;

// Orders everything. It includes time spent suspended and never goes back. Its zero has no meaning. A Host uses
// Linux's CLOCK_BOOTTIME. So compare the times of members and notices with that, and not with
// std::chrono::steady_clock, which leaves out the time spent suspended.
struct SteadyClock {
  using duration = Duration;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<SteadyClock, Duration>;
  static constexpr bool is_steady = true;
};
using Time = SteadyClock::time_point;

// Nanoseconds since the Unix epoch, UTC. It may jump either way, so it is for people and orders nothing.
struct WallClock {
  using duration = Duration;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<WallClock, Duration>;
  static constexpr bool is_steady = false;
};
using WallTime = WallClock::time_point;

// The present time, as the driver tells it with every input.
struct Now {
  Time steady{};
  WallTime wall{};
};

// Later than every deadline: nothing waits.
inline constexpr Time kNever = Time::max();

// `at + after`, saturating at kNever instead of overflowing. REQUIRES: after >= 0.
constexpr Time later(Time at, Duration after) { return at >= kNever - after ? kNever : at + after; }

// The earliest of these times. Has no branches, unlike std::min, because deadlines are compared at every input.
template <class... Times>
constexpr Time first_of(Time first, Times... others) {
  ((first = others < first ? others : first), ...);
  return first;
}

}  // namespace hearsay
