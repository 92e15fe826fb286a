// Compares gossip with other ways to bring news to all nodes.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "console/terminal.h"
#include "experiments/epidemic/patterns.h"
#include "experiments/epidemic/settings.h"

namespace hearsay::experiments {

// One pattern with one kind of fault.
struct PatternCell {
  epidemic::Job job;
  epidemic::Pattern pattern;
  epidemic::Fault fault;
  std::vector<epidemic::PatternTrial> trials;
};
struct PatternComparison {
  epidemic::Comparison settings;
  std::vector<PatternCell> cells;  // grouped by pattern, beginning with the cell without a fault
};
// The same epidemic, compared with a tree of this degree, for an update of this size.
epidemic::Comparison comparison_of(const epidemic::Settings& settings, std::uint32_t degree, std::uint32_t bytes);
// `trials`: for each cell; none: as many as finish within seconds. `on_progress` is called about ten times per
// second with the share that is done. If it returns false, the run ends without a result.
std::optional<PatternComparison> compare_patterns(const epidemic::Comparison& settings,
                                                  std::optional<std::uint32_t> trials,
                                                  const std::function<bool(double)>& on_progress);

void print_comparison(const PatternComparison& found, console::Terminal& terminal);
boost::json::object comparison_json(const PatternComparison& found);
// One line for each pattern and fault, with the names of the JSON.
std::string comparison_csv(const PatternComparison& found);

}  // namespace hearsay::experiments
