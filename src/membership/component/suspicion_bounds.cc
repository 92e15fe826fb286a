#include "membership/component/suspicion_bounds.h"

#include <algorithm>

#include "base/math.h"
#include "membership/table/member_table.h"

namespace hearsay::component {

SuspicionBounds suspicion_bounds(const SwimConfig& config, std::uint32_t nodes) {
  const double scale = std::max(1.0, base::decimal_log(std::max<double>(1.0, nodes)));
  // The small addend makes log10(1000) come out as 3, not as 2.999.
  const auto thousandths = static_cast<std::int64_t>(scale * 1000 + 1e-9);
  SuspicionBounds bounds;
  bounds.least = config.probe_interval * config.suspicion_mult * thousandths / 1000;
  bounds.most = bounds.least * config.suspicion_max_mult;
  // The first accuser does not count as a confirmation.
  const unsigned wanted =
      std::min<unsigned>(config.suspicion_mult > 2 ? config.suspicion_mult - 2u : 0u, table::kAccusersMax - 1);
  bounds.confirmations = nodes >= wanted + 2 ? wanted : 0;
  return bounds;
}

}  // namespace hearsay::component
