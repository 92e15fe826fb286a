// Pings from another zone that arrive without a long gap.
#pragma once

#include "membership/zones/route.h"

namespace hearsay::zones {

class PingSeries {
 public:
  void on_ping(Time now, const ZonesConfig& config) {
    if (is_over(now, config)) first_ = now;
    last_ = now;
  }
  // From the first ping to the latest; zero if they have stopped.
  Duration length(Time now, const ZonesConfig& config) const {
    return is_over(now, config) ? Duration{} : last_ - first_;
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(first_, last_);
  }

 private:
  bool is_over(Time now, const ZonesConfig& config) const {
    return last_ == Time{} || now - last_ > ack_lifetime(config);
  }

  Time first_{};
  Time last_{};
};

}  // namespace hearsay::zones
