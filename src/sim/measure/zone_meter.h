// Measures what zones are for: bytes between them, and how members learn of a cut.
#pragma once

#include "hearsay/notice.h"
#include "hearsay/zones.h"
#include "sim/measure/report.h"

namespace hearsay::sim {

class ZoneMeter {
 public:
  // Bytes count between these two calls. The second one counts only once.
  void count_from(const Network& network) { bytes_before_ = network.bytes_across(); }
  void count_until(const Network& network) {
    if (!results_.bytes) results_.bytes = network.bytes_across() - bytes_before_;
  }
  void on_notice(Duration clock, const Notice& notice) {
    const auto* changed = notice.as<ZoneChanged>();
    if (changed != nullptr) (changed->cut_off ? results_.last_cut_off : results_.last_back) = clock;
    if (changed != nullptr || notice.as<MemberChange>() != nullptr) ++results_.notices;
  }
  const ZoneResults& results() const { return results_; }

 private:
  std::uint64_t bytes_before_ = 0;
  ZoneResults results_;
};

}  // namespace hearsay::sim
