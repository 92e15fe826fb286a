// Synchronous rounds without a stop rule. Each node needs only two bits, so that ten million nodes fit into the
// cache. The general case is in rumor.h.
#pragma once

#include <functional>

#include "experiments/epidemic/draw.h"
#include "experiments/epidemic/trial.h"

namespace hearsay::epidemic {

// REQUIRES: sync, forever, without digests.
Trial run_rounds(const Settings& settings, Draw draw, Arrivals& arrivals, const std::function<bool()>& interrupted);

}  // namespace hearsay::epidemic
