// The experiments that a sweep can repeat: whole clusters, and the epidemic model.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "experiments/sweep/sweep.h"

namespace hearsay::experiments {

struct LoadedExperiment {
  std::shared_ptr<const Experiment> experiment;
  std::vector<agent::ConfigError> errors;
};

// A figure of clusters with expectations: yes if the run met all limits of [expect].
inline constexpr std::string_view kExpected = "expected";

// All figures of an experiment, those that are yes or no, and those shown by default.
struct FigureNames {
  std::vector<std::string> all;
  std::vector<std::string> shares;
  std::vector<std::string> usual;
  std::vector<std::string> always;  // always recorded
};
// REQUIRES: of is "cluster" or "spread".
const FigureNames& figure_names(std::string_view of);

// One list of values for each point. `figures` must be in figure_names().all.
LoadedExperiment make_clusters(const std::vector<std::vector<agent::Given>>& points,
                               const std::optional<std::string>& config_file,
                               const std::vector<std::string>& figures);
LoadedExperiment make_spreads(const std::vector<std::vector<agent::Given>>& points,
                              const std::vector<std::string>& figures);

}  // namespace hearsay::experiments
