// The figures of a simulated cluster by name. JSON, CSV, sweeps and plans ([measure] and [expect]) use this list.
// It has what the plan and its seed determine, not what a run costs on this machine.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/settings.h"
#include "sim/measure/report.h"

namespace hearsay::experiments {

// All of them, in the order of run_figure_names().
std::vector<sim::Figure> run_figures(const sim::ClusterReport& report);
const std::vector<std::string>& run_figure_names();
// The ones that are yes or no in each run, as 1 or 0.
const std::vector<std::string>& run_shares();

// Why there is no figure of this name, with the nearest name; none if there is one.
std::optional<agent::ValueError> validate_figure(const std::string& name);

// As printed in JSON and CSV. Virtual time is exact to the nanosecond, but readers need fewer digits.
double rounded_figure(double value);
// The same as text: the shortest one that reads back as this number.
std::string printed_figure(const std::optional<double>& value);

}  // namespace hearsay::experiments
