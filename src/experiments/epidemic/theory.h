// Closed formulas, shown next to the computed results. They are approximations, and exist for some settings only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "experiments/epidemic/settings.h"

namespace hearsay::epidemic {

struct Formula {
  std::string text;  // "log3 N + ln N / 2 + 0.95"
  double value = 0;
};

// Mean rounds until all are informed; forever, sync or poisson.
std::optional<Formula> rounds_formula(const Settings& settings);
// The share of nodes that never hear the rumor (Demers' residue); push with die, budget, counter or coin.
std::optional<Formula> residue_formula(const Settings& settings);
// The probability that all hear it; push with budget.
std::optional<Formula> complete_formula(const Settings& settings);
// The logistic curve: how many of `nodes` know the rumor if one did at first and each tells `contacts` others at
// random, on average, while it spreads.
double logistic(double nodes, double contacts);
// The expected number of informed nodes after each of `steps` steps. sync: mean field; poisson: the logistic
// curve. Empty for other settings, and for stop rules other than forever.
std::vector<double> informed_formula(const Settings& settings, std::size_t steps);

}  // namespace hearsay::epidemic
