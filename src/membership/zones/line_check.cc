#include "membership/zones/line_check.h"

namespace hearsay::zones {

namespace {
// One may have been opened during a cut, and one may be lost.
constexpr unsigned kFailedStreamsMin = 3;
}  // namespace

void LineCheck::on_ack(Time now, MemberId sender, const ZonesConfig& config) {
  if (!acks_arrive(now, config) || sender != acked_by_) failed_ = 0;
  acked_ = now;
  acked_by_ = sender;
  answered_.reset();
  pings_ = {};
}

void LineCheck::on_stream(Time now, MemberId member, bool answered, const ZonesConfig& config) {
  if (acks_arrive(now, config)) {
    if (member != acked_by_) return;
    failed_ = answered ? 0 : failed_ + 1;
    retry_ = later(now, config.timeout);
  } else if (answered) {
    answered_ = answered_.value_or(now);
  } else {
    answered_.reset();
  }
}

bool LineCheck::take_retry(Time now) {
  if (failed_ == 0 || now < retry_) return false;
  retry_ = kNever;
  return true;
}

ZoneInfo::Fault LineCheck::error(Time now, const ZonesConfig& config) const {
  using LineError = ZoneInfo::Fault;
  if (acks_arrive(now, config)) return failed_ >= kFailedStreamsMin ? LineError::no_tcp : LineError::none;
  // When a line is back, or the zone has restarted, acks follow within a few intervals.
  if (pings_.length(now, config) >= config.timeout) return LineError::one_way;
  return answered_ && now - *answered_ >= config.timeout ? LineError::no_udp : LineError::none;
}

}  // namespace hearsay::zones
