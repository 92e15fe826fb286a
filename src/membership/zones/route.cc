#include "membership/zones/route.h"

#include <tuple>

namespace hearsay::zones {

void Route::offer(Time now, const Way& way) {
  const Way* held = this->way(now);
  const auto length = [](const Way& candidate) { return std::tie(candidate.hops, candidate.by_sibling); };
  // A zone's gateways take turns, so the same way may begin with another member.
  const bool takes = held == nullptr || held->next == way.next || length(way) < length(*held) ||
                     (length(way) == length(*held) && way.through == held->through);
  if (takes) way_ = way;
}

void Route::withdraw(MemberId next) {
  if (way_ && way_->next == next) way_.reset();
}

Time Route::deadline(const ZonesConfig& config) const {
  return cut_off_ ? kNever : later(silent_since(), config.timeout);
}

bool Route::judge(Time now, const ZonesConfig& config, bool silent) {
  // The gateways of a zone differ by up to an interval. The gap between both limits keeps them from contradicting.
  const Duration silence = heard_ ? now - *heard_ : config.timeout;
  const bool changes = cut_off_ ? silence < config.timeout - 2 * config.interval
                                : silent && silence >= config.timeout - config.interval;
  if (!changes) return false;
  cut_off_ = !cut_off_;
  since_ = cut_off_ ? heard_.value_or(since_) : now;
  if (cut_off_) way_.reset();
  return true;
}

wire::ZoneReport Route::report(Time now) const {
  const auto bounded = [](std::int64_t number) {
    return static_cast<std::uint32_t>(std::min<std::int64_t>(number, wire::ZoneReport::kNeverHeard - 1));
  };
  wire::ZoneReport report;
  if (heard_) report.silent_ms = bounded(std::chrono::ceil<std::chrono::milliseconds>(now - *heard_).count());
  report.cut_off = cut_off_;
  if (const Way* known = way(now)) {
    report.by_sibling = known->by_sibling;
    report.hops = known->hops;
    report.through = known->through;
    report.round_trip_us = bounded(known->round_trip / std::chrono::microseconds(1));
  }
  return report;
}

}  // namespace hearsay::zones
