#include "services/coordinates/vivaldi.h"

#include <algorithm>
#include <cmath>

#include "base/math.h"

namespace hearsay::services {

namespace {

constexpr double kErrorShare = 0.25;   // Vivaldi's c_e: how fast the error adapts
constexpr double kForceShare = 0.25;   // c_c: how far one round trip moves us
constexpr double kNothing = 1e-6;      // smaller values count as zero
constexpr double kGravityReach = 150;  // at this distance, the origin pulls with the force of a second

using Vector = std::array<double, Coordinate::kDimensions>;

double length(const Vector& vector) {
  double sum = 0;
  for (const double part : vector) sum += part * part;
  return base::square_root(sum);
}

Vector minus(const Vector& a, const Vector& b) {
  Vector result;
  for (std::size_t i = 0; i < result.size(); ++i) result[i] = a[i] - b[i];
  return result;
}

Vector times(const Vector& vector, double factor) {
  Vector result = vector;
  for (double& part : result) part *= factor;
  return result;
}

// Without the adjustments.
double raw_distance(const Coordinate& a, const Coordinate& b) {
  return length(minus(a.position, b.position)) + a.height + b.height;
}

double in_seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

}  // namespace

bool is_possible(const Coordinate& coordinate) {
  const auto near = [](double part) { return std::abs(part) <= kFarthest; };  // false for NaN, too
  return std::ranges::all_of(coordinate.position, near) && near(coordinate.adjustment) && near(coordinate.height) &&
         coordinate.height >= 0 && coordinate.error >= 0 && coordinate.error <= Coordinate::kErrorMax;
}

Duration round_trip(const Coordinate& a, const Coordinate& b) {
  const double raw = raw_distance(a, b);
  const double adjusted = raw + a.adjustment + b.adjustment;
  return Duration(static_cast<Duration::rep>((adjusted > 0 ? adjusted : raw) * 1e9));
}

Duration LatencyFilter::add(Duration round_trip) {
  if (count_ == last_.size()) {
    std::rotate(last_.begin(), last_.begin() + 1, last_.end());
    --count_;
  }
  last_[count_++] = round_trip;
  const auto& [first, second, third] = last_;
  if (count_ < last_.size()) return std::max(first, second);  // the only value, or the larger of two
  return std::max(std::min(first, second), std::min(std::max(first, second), third));
}

void Vivaldi::update(const Coordinate& other, Duration taken) {
  const double took = std::max(in_seconds(taken), kNothing);
  const double expected = in_seconds(round_trip(own_, other));
  const double wrong = std::abs(expected - took) / took;
  const double weight = own_.error / std::max(own_.error + other.error, kNothing);
  own_.error =
      std::min(Coordinate::kErrorMax, kErrorShare * weight * wrong + own_.error * (1 - kErrorShare * weight));
  push(kForceShare * weight * (took - expected), other);

  misses_[next_miss_] = in_seconds(taken) - raw_distance(own_, other);
  next_miss_ = (next_miss_ + 1) % kWindow;
  double sum = 0;
  for (const double miss : misses_) sum += miss;
  own_.adjustment = sum / (2.0 * kWindow);  // the other node's adjustment covers the other half

  // Springs only fix distances, so without this pull all nodes together would drift away.
  const Coordinate origin;
  const double away = in_seconds(round_trip(origin, own_)) / kGravityReach;
  push(-(away * away), origin);

  if (is_possible(own_)) return;
  ++resets_;
  own_ = {};
  misses_ = {};
}

void Vivaldi::push(double force, const Coordinate& from) {
  const Vector way = minus(own_.position, from.position);
  const double distance = length(way);
  const Vector direction = distance > kNothing ? times(way, 1 / distance) : any_direction();
  for (std::size_t i = 0; i < direction.size(); ++i) own_.position[i] += direction[i] * force;
  if (distance > kNothing)
    own_.height = std::max(Coordinate::kHeightMin, (own_.height + from.height) * force / distance + own_.height);
}

Vivaldi::Vector Vivaldi::any_direction() {
  Vector way;
  for (double& part : way) part = rng_.unit() - 0.5;
  const double distance = length(way);
  return distance > kNothing ? times(way, 1 / distance) : Vector{1};
}

}  // namespace hearsay::services
