// This node's network coordinate, learned from round trips (Dabek, Cox, Kaashoek, Morris: Vivaldi, SIGCOMM 2004).
// Follows every step and constant of Serf's coordinate/client.go.
//
// Each round trip acts as a spring between two nodes. If it took longer than their coordinates predict, it pushes
// this node away, otherwise it pulls it closer. The larger this node's estimated error, the further it moves.
#pragma once

#include <array>
#include <cstdint>

#include "base/rng.h"
#include "hearsay/coordinates.h"
#include "hearsay/time.h"

namespace hearsay::services {

// Longer round trips are ignored, because the network is not the reason for them.
inline constexpr Duration kRoundTripMax = std::chrono::seconds(10);
// The largest believable distance, in seconds.
inline constexpr double kFarthest = 60;

// False for numbers that no honest member sends. Serf only refuses those that are not finite. But with a negative
// error or a height of a year, a single ack could move us anywhere.
bool is_possible(const Coordinate& coordinate);
// The predicted round trip, in whole nanoseconds. REQUIRES: both are possible.
Duration round_trip(const Coordinate& a, const Coordinate& b);

// The median of the last three round trips to one member, so that a single late answer does not count.
class LatencyFilter {
 public:
  Duration add(Duration round_trip);
  template <class Archive>
  void fields(Archive& archive) {
    archive(last_, count_);
  }

 private:
  std::array<Duration, 3> last_{};
  std::uint8_t count_ = 0;
};

class Vivaldi {
 public:
  explicit Vivaldi(base::Rng rng) : rng_(rng) {}

  const Coordinate& own() const { return own_; }
  std::uint64_t resets() const { return resets_; }
  // Applies a round trip to a member with this coordinate. REQUIRES: is_possible(other), 0 <= taken <=
  // kRoundTripMax.
  void update(const Coordinate& other, Duration taken);

  template <class Archive>
  void fields(Archive& archive) {
    archive(rng_, own_.position, own_.height, own_.adjustment, own_.error, misses_, next_miss_, resets_);
  }

 private:
  static constexpr std::size_t kWindow = 20;
  using Vector = std::array<double, Coordinate::kDimensions>;

  // Moves us this far away from `from`.
  void push(double force, const Coordinate& from);
  Vector any_direction();

  base::Rng rng_;
  Coordinate own_;
  std::array<double, kWindow> misses_{};  // round trips minus the distance by position and height
  std::size_t next_miss_ = 0;
  std::uint64_t resets_ = 0;
};

}  // namespace hearsay::services
