// Summarises the runs of a sweep for each point, with the uncertainty.
//
// Means have a 95 % confidence interval by Student's t, shares (yes or no in each run) by Wilson's score. Both are
// about the mean over seeds, not about a single run. A run in which a figure has no value (a crash that not all
// nodes detected has no time until all did) is counted as missing, and not in the mean.
#pragma once

#include <string>
#include <vector>

#include "console/terminal.h"
#include "experiments/sweep/sweep_results.h"

namespace hearsay::experiments {

struct Interval {
  double low = 0;
  double high = 0;
};
// 95 %. REQUIRES: count >= 2. `sd` is that of the sample.
Interval student_interval(double mean, double sd, std::size_t count);
// 95 %. REQUIRES: count >= 1.
Interval wilson_interval(std::size_t yes, std::size_t count);

struct FigureSummary {
  std::size_t runs = 0;     // with a value
  std::size_t missing = 0;  // without
  double mean = 0;
  double sd = 0;
  std::optional<Interval> interval;  // none: too few runs
  double min = 0;
  double max = 0;
};
// One for each point and figure: [point][figure].
using SweepSummary = std::vector<std::vector<FigureSummary>>;
SweepSummary summarise(const Sweep& sweep, const Rows& rows);

std::string summary_table(const Sweep& sweep, const SweepSummary& summary, const console::Terminal& terminal);
std::string summary_csv(const Sweep& sweep, const SweepSummary& summary);
std::string summary_json(const Sweep& sweep, const SweepSummary& summary, std::size_t runs_done);

// "4.16 ± 0.709" or "95 % (80 to 99)", and how many values are missing.
std::string figure_text(const FigureSummary& summary, bool share);
// With three significant digits.
std::string short_text(double value);

}  // namespace hearsay::experiments
