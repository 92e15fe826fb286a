// A sweep as a page with one panel for each figure, all with the same x axis. The first setting is the x axis, the
// second makes the lines, and every combination of the others has its own panels. Whiskers are 95 % intervals.
#pragma once

#include <string>

#include "experiments/sweep/sweep_summary.h"

namespace hearsay::experiments {

std::string sweep_page(const Sweep& sweep, const SweepSummary& summary, std::size_t runs_done);

}  // namespace hearsay::experiments
