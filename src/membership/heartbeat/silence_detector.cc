#include "membership/heartbeat/silence_detector.h"

#include <algorithm>

#include "base/math.h"

namespace hearsay::heartbeat {

namespace {

constexpr double kLn10 = 2.302585092994045684017991454684;
// With phi, a member fails after this many ages of news at the latest, or later if kPhiAtMost allows it.
constexpr int kAgesAtMost = 2;

double seconds_of(Duration duration) { return static_cast<double>(duration.count()) / 1e9; }
Duration duration_of(double seconds) {
  return seconds < 4e9 ? Duration(static_cast<Duration::rep>(seconds * 1e9)) : Duration::max() / 2;
}

}  // namespace

void add_arrival(Arrivals& arrivals, Duration gap, std::uint32_t window) {
  if (arrivals.count < UINT32_MAX) ++arrivals.count;
  const double weight = 1.0 / std::min(arrivals.count, window);
  const double distance = seconds_of(gap) - arrivals.mean;
  arrivals.mean += weight * distance;
  arrivals.variance = (1 - weight) * (arrivals.variance + weight * distance * distance);
}

News news_of(const HeartbeatConfig& config, std::uint32_t members, std::uint32_t packet_bytes) {
  return {age_of_news(config, members, packet_bytes), told_share(config, members, packet_bytes) < 1};
}

SilenceDetector::SilenceDetector(const HeartbeatConfig& config, const News& news) : news_(news) {
  if (config.detector != DetectorKind::phi || config.phi_distribution != PhiDistribution::normal) return;
  suspect_deviations_ = base::normal_quantile(config.phi_suspect);
  failed_deviations_ = base::normal_quantile(config.phi_failed);
}

Duration SilenceDetector::mean(const HeartbeatConfig& config, const Arrivals& arrivals) const {
  const bool learned = arrivals.count >= kArrivalsWanted;
  Duration least = !learned || backs_off(config) ? 2 * slowest_interval(config) : Duration{};
  if (config.detector == DetectorKind::phi && config.phi_distribution == PhiDistribution::exponential) {
    const double seconds = seconds_of(allowed(arrivals) - config.phi_pause) / (config.phi_suspect * kLn10);
    least = std::max(least, duration_of(seconds));
  }
  return learned ? std::max(duration_of(arrivals.mean), least) : least;
}

Duration SilenceDetector::deviation(const HeartbeatConfig& config, const Arrivals& arrivals) const {
  const bool learned = arrivals.count >= kArrivalsWanted;
  Duration least = config.phi_min_deviation;
  if (!learned || backs_off(config)) least = std::max(least, slowest_interval(config));
  if (suspect_deviations_ > 0) {
    const Duration spread = allowed(arrivals) - config.phi_pause - mean(config, arrivals);
    least = std::max(least, duration_of(seconds_of(spread) / suspect_deviations_));
  }
  if (!learned) return least;
  return std::max(duration_of(base::square_root(std::max(0.0, arrivals.variance))), least);
}

double SilenceDetector::phi(const HeartbeatConfig& config, const Arrivals& arrivals, Duration silent) const {
  const double over = seconds_of(silent - config.phi_pause);
  if (over <= 0) return 0;
  const double mean = std::max(1e-9, seconds_of(this->mean(config, arrivals)));
  if (config.phi_distribution == PhiDistribution::exponential) return over / mean / kLn10;
  const double z = (over - mean) / seconds_of(deviation(config, arrivals));
  return base::normal_tail(std::clamp(z, -1e7, 1e7));
}

Thresholds SilenceDetector::thresholds(const HeartbeatConfig& config, const Arrivals& arrivals) const {
  if (config.detector == DetectorKind::timeout) return {config.suspect_after, config.failed_after};
  const double mean = seconds_of(this->mean(config, arrivals));
  const double deviation = seconds_of(this->deviation(config, arrivals));
  const bool normal = config.phi_distribution == PhiDistribution::normal;
  // Wrong moments, caused by a peer or a long pause, must not keep a dead member alive forever.
  const auto silence = [&](double deviations, double phi, Duration at_most) {
    const double seconds = normal ? mean + deviations * deviation : phi * kLn10 * mean;
    return std::min(config.phi_pause + duration_of(std::max(0.0, seconds)),
                    std::max(kPhiAtMost * at_most, kAgesAtMost * news_.age));
  };
  return {silence(suspect_deviations_, config.phi_suspect, config.suspect_after),
          silence(failed_deviations_, config.phi_failed, config.failed_after)};
}

Level judge(const Thresholds& thresholds, Duration silent) {
  if (silent >= thresholds.failed) return Level::failed;
  return silent >= thresholds.suspect ? Level::suspect : Level::fine;
}

}  // namespace hearsay::heartbeat
