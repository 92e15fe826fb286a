// What a plan expects of its run: limits on figures, given in [expect]. So a machine can run the plan as a test.
//
//   [expect]
//   detection.all_s = "<= 15"
//   refutations = ">= 1, < 100"     all of them must hold
//   false_deaths = 0                exactly
//   agreed = true
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "experiments/plan/plan_read.h"
#include "sim/cluster/plan.h"
#include "sim/measure/report.h"

namespace hearsay::experiments {

struct Expectation {
  enum class Compare { at_most, at_least, below, above, equal };
  struct Bound {
    Compare compare = Compare::equal;
    double value = 0;
  };
  std::string figure;  // one of run_figure_names()
  std::string limit;   // "<= 15"
  std::vector<Bound> bounds;
  std::string where;  // the file and the line

  // A missing figure (for example a detection time if not all nodes noticed the crash) meets no limit.
  bool holds(const std::optional<double>& value) const;
};

// Reads the value of "expect.NAME". Returns an error if there is no such figure, or if no run could meet the limit.
MaybeError read_expectation(const agent::Given& given, Expectation& into);
// Why the figure can have no value in a run of this plan.
MaybeError validate_against_plan(const Expectation& expectation, const sim::ClusterPlan& plan);

struct Verdict {
  Expectation expectation;
  std::optional<double> value;
  bool met = false;
};
// Judges the expectations, in order. If there are any, the nodes must also have formed a cluster, unless the plan
// has an expectation about `settled`. No other figure would show that they did not.
std::vector<Verdict> judge(const std::vector<Expectation>& expectations, const sim::ClusterReport& report);
bool all_met(const std::vector<Verdict>& verdicts);
// "plan.toml:12: expect.detection.all_s: it is 17.2, and <= 15 was expected". REQUIRES: !verdict.met.
std::string describe(const Verdict& verdict);

}  // namespace hearsay::experiments
