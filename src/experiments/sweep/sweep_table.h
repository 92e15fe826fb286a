// The [sweep] table of a plan file: what `hearsay sim sweep FILE` repeats, unless its flags say otherwise.
//
//   [sweep]
//   of = "cluster"                          the default
//   seeds = 20                              runs of each point; the first seed is that of [cluster]
//   figures = ["detection.all_s", "false_deaths"]
//
//   [sweep.vary]                            the settings that vary, each with its values; several make a grid
//   swim.suspicion_mult = [2, 4, 6]
//   fault = ["pause 3@60s+2s", "pause 3@60s+8s"]
#pragma once

#include <vector>

#include "experiments/sweep/sweep.h"

namespace hearsay::experiments {

// Removes the table from a file's values, and copies it into `options` where they have nothing. A setting in
// `flags` does not vary. If `options` vary a setting, their values are used. Points in `options` replace all axes.
// If neither names figures, those of [measure] are recorded. Returns all that is wrong with the table, whatever
// the options say.
[[nodiscard]] std::vector<agent::ConfigError> take_sweep_table(std::vector<agent::Given>& values,
                                                               const std::vector<agent::Given>& flags,
                                                               SweepOptions& options);

}  // namespace hearsay::experiments
