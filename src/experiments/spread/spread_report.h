// Runs one epidemic of the model, and reports the results for people and programs.
#pragma once

#include <algorithm>
#include <boost/json/object.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "console/terminal.h"
#include "experiments/epidemic/summary.h"
#include "experiments/spread/trials.h"

namespace hearsay::experiments {

struct SpreadFindings {
  epidemic::Settings settings;
  TrialRun run;
  epidemic::Summary summary;
  std::optional<epidemic::Chain> chain;
  std::vector<double> theory;  // shown next to the curve; may be empty
  std::string command;         // repeats the run

  epidemic::Figures rounds() const {
    if (!chain) return summary.rounds;
    return {chain->mean, chain->sd, chain->quantile(0.5), chain->quantile(0.99), chain->quantile(0.999)};
  }
  const std::vector<double>& curve() const { return chain ? chain->informed : summary.informed; }
  double contacts_per_second() const { return static_cast<double>(summary.contacts) / std::max(run.seconds, 1e-9); }
};
// `on_progress` as for run_trials.
SpreadFindings find_spread(const epidemic::Settings& settings, const std::function<bool(double)>& on_progress);

void print_spread(const SpreadFindings& found, console::Terminal& terminal);
boost::json::object spread_json(const SpreadFindings& found);
// One line of names, one of figures.
std::string spread_csv(const SpreadFindings& found);
// One line of names, then one for each round.
std::string curve_csv(const SpreadFindings& found);
// A page that shows the curve and the theory.
std::string spread_html(const SpreadFindings& found);
// "push, fanout 2, 1,000 nodes, synchronous rounds; everybody tells for ever".
std::string spread_title(const epidemic::Settings& settings);

}  // namespace hearsay::experiments
