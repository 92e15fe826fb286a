// Finds out what is wrong with the line to another zone, if some of its packets pass and others do not.
#pragma once

#include <optional>

#include "hearsay/zones.h"
#include "membership/zones/ping_series.h"

namespace hearsay::zones {

class LineCheck {
 public:
  void on_ping(Time now, const ZonesConfig& config) { pings_.on_ping(now, config); }
  void on_ack(Time now, MemberId sender, const ZonesConfig& config);
  // A stream that we opened to this member of the zone was answered, or has ended without an answer.
  void on_stream(Time now, MemberId member, bool answered, const ZonesConfig& config);
  // True if a stream should be tried now, because the last one failed a while ago.
  bool take_retry(Time now);
  ZoneInfo::Fault error(Time now, const ZonesConfig& config) const;

  template <class Archive>
  void fields(Archive& archive) {
    archive(pings_, acked_, acked_by_, answered_, failed_, retry_);
  }

 private:
  bool acks_arrive(Time now, const ZonesConfig& config) const {
    return acked_by_.valid() && now - acked_ <= ack_lifetime(config);
  }

  PingSeries pings_;  // since the last ack
  Time acked_{};
  MemberId acked_by_;
  std::optional<Time> answered_;  // streams are answered since then, and acks do not arrive
  unsigned failed_ = 0;           // streams in a row to the member whose acks arrive
  Time retry_ = kNever;
};

}  // namespace hearsay::zones
