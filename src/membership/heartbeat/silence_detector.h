// Failure detectors: decide whether a member's silence means a failure, from the times at which its heartbeat
// grew. Pure functions; the components keep the state.
//
// `timeout` compares the silence with a fixed time. `phi` (Hayashibara et al. 2004) tells how improbable the
// silence is, given the times between increases so far: phi = -log10 P(a longer one). Mean and variance are
// exponentially weighted with an effective window, which saves a thousand samples for each peer.
#pragma once

#include <cstdint>

#include "hearsay/config.h"

namespace hearsay::heartbeat {

// Mean and variance of the times between increases, in seconds.
struct Arrivals {
  double mean = 0;
  double variance = 0;
  std::uint32_t count = 0;  // saturates

  template <class Archive>
  void fields(Archive& archive) {
    auto ns = [](double seconds) { return Duration(static_cast<Duration::rep>(seconds * 1e9)); };
    Duration mean_ns = ns(mean);
    Duration variance_ns = ns(variance);
    archive(mean_ns, variance_ns, count);
  }
};
// Adds one sample with a weight of 1 / min(count, window).
void add_arrival(Arrivals& arrivals, Duration gap, std::uint32_t window);

// This many increases are needed to know a member. Before that, we assume a mean of two intervals and a deviation
// of one. If rounds back off, we never assume less than that, for the slowest interval: what was learned in quick
// rounds would make everybody suspect in slow ones.
inline constexpr std::uint32_t kArrivalsWanted = 8;

// How old news may be in this cluster (age_of_news).
struct News {
  Duration age{};
  // An exchange does not hold all counters. News of a member then comes by chance, and long silences are more
  // frequent than mean and variance suggest.
  bool in_slices = false;
};
News news_of(const HeartbeatConfig& config, std::uint32_t members, std::uint32_t packet_bytes);

enum class Level : std::uint8_t { fine, suspect, failed };
// The silences after which a member is suspected and failed.
struct Thresholds {
  Duration suspect{};
  Duration failed{};
};
Level judge(const Thresholds& thresholds, Duration silent);

// Applies the thresholds of a configuration. The inverse of the distribution's tail is computed only once.
//
// phi allows for the age of news, too. If news comes in slices, or a member was not seen to grow often enough, we
// assume so much deviation that nobody is suspected before the age of news.
class SilenceDetector {
 public:
  explicit SilenceDetector(const HeartbeatConfig& config, const News& news = {});
  void expect(const News& news) { news_ = news; }
  const News& news() const { return news_; }

  Duration mean(const HeartbeatConfig& config, const Arrivals& arrivals) const;
  // At least phi_min_deviation.
  Duration deviation(const HeartbeatConfig& config, const Arrivals& arrivals) const;
  // How improbable a silence of this length is. 0 up to phi_pause.
  double phi(const HeartbeatConfig& config, const Arrivals& arrivals, Duration silent) const;
  Thresholds thresholds(const HeartbeatConfig& config, const Arrivals& arrivals) const;

 private:
  // How long a silence mean and deviation must allow for.
  Duration allowed(const Arrivals& arrivals) const {
    return news_.in_slices || arrivals.count < kArrivalsWanted ? news_.age : Duration{};
  }

  News news_;
  double suspect_deviations_ = 0;
  double failed_deviations_ = 0;
};

}  // namespace hearsay::heartbeat
