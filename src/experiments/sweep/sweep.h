// A sweep runs one experiment with several values of some settings, and each combination (a point) with many
// seeds. This file has what is to run and how to do one run; no files, no threads.
//
// Runs are numbered, with all seeds of the first point first. A run depends only on its number, not on when,
// where, or together with what it is done.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/config/config.h"
#include "hearsay/result.h"

namespace hearsay::experiments {

inline constexpr std::size_t kPointsMax = 10'000;
inline constexpr std::size_t kRunsMax = 1'000'000;

// A setting that varies.
struct SweepAxis {
  std::string where;  // flag, or file and line
  std::string key;
  std::vector<std::string> values;
};

// As given: each `vary` is "KEY=VALUE,VALUE", each of `points` "KEY=VALUE,KEY=VALUE", each of `figures`
// "NAME,NAME".
struct SweepOptions {
  std::optional<std::string> of;  // default: cluster
  std::vector<std::string> vary;
  std::vector<SweepAxis> axes;  // from a file; `vary` for the same setting replaces the values
  std::vector<std::string> points;
  std::vector<std::string> figures;        // empty: the experiment's own choice
  std::string figures_where;               // the place in a file that names them; empty: --figures
  std::optional<std::uint64_t> seeds;      // default: 10
  std::vector<agent::Given> values;        // the same at all points, in order
  std::optional<std::string> config_file;  // an agent's configuration
};

using Row = std::vector<std::optional<double>>;  // one value for each figure; none: it had no value

class Experiment;

struct Sweep {
  std::string of;
  std::vector<std::string> keys;                 // the settings that vary
  std::vector<std::vector<std::string>> points;  // their values, by point
  bool grid = true;
  std::vector<std::string> figures;
  std::uint64_t first_seed = 1;
  std::uint64_t seeds = 1;
  std::shared_ptr<const Experiment> experiment;
  // Everything that the results depend on, one line each. The same text means the same results.
  std::string description;

  std::size_t runs() const { return points.size() * seeds; }
  std::size_t point_of(std::size_t run) const { return run / seeds; }
  std::uint64_t seed_of(std::size_t run) const { return first_seed + run % seeds; }
  // The figure is yes or no in each run (1 or 0), so its mean is a share.
  bool is_share(std::size_t figure) const;
};

class Experiment {
 public:
  virtual ~Experiment() = default;
  // `on_progress` is called now and then with the share that is done. If it returns false, the run ends without a
  // row.
  virtual std::optional<Row> run(std::size_t point, std::uint64_t seed,
                                 const std::function<bool(double)>& on_progress) const = 0;
  // The approximate memory that the largest run needs.
  virtual double run_bytes() const = 0;
};

struct LoadedSweep {
  Sweep sweep;
  std::vector<agent::ConfigError> errors;  // all that is wrong; empty: it can run
};
LoadedSweep make_sweep(const SweepOptions& options);

}  // namespace hearsay::experiments
