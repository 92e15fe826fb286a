// How long a suspicion lasts before it becomes a verdict.
#pragma once

#include <cstdint>

#include "hearsay/config.h"

namespace hearsay::component {

// least = suspicion_mult * max(1, log10 N) * probe_interval, with the logarithm cut to three decimals. most =
// suspicion_max_mult * least. `confirmations` further accusers shorten the timeout from most to least:
// suspicion_mult - 2, or none in clusters that are too small for them.
struct SuspicionBounds {
  Duration least{};
  Duration most{};
  unsigned confirmations = 0;
};
SuspicionBounds suspicion_bounds(const SwimConfig& config, std::uint32_t nodes);

}  // namespace hearsay::component
