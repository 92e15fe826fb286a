// Averages by gossip in the mathematical model: many trials, compared with theory.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "console/terminal.h"
#include "experiments/epidemic/averaging.h"

namespace hearsay::experiments {

struct AveragingFindings {
  epidemic::Averaging settings;
  std::vector<epidemic::AveragingTrial> trials;
  std::vector<double> errors;  // root mean square after each round
  std::vector<double> theory;  // the expected values of the same
  // The largest difference between a measured and an expected mean in the first ten rounds, in standard errors.
  double apart = 0;
  static constexpr double kApartMax = 4;
  std::string command{};  // repeats the run
};
// `trials`: none: as many as finish within seconds. `on_progress` is called now and then with the share that is
// done. If it returns false, the run ends without a result.
std::optional<AveragingFindings> find_averaging(const epidemic::Averaging& settings,
                                                std::optional<std::uint32_t> trials,
                                                const std::function<bool(double)>& on_progress);

void print_averaging(const AveragingFindings& found, console::Terminal& terminal);
boost::json::object averaging_json(const AveragingFindings& found);
// One line of names, then one line for each round.
std::string averaging_csv(const AveragingFindings& found);
// A page that shows the error and the theory.
std::string averaging_html(const AveragingFindings& found);

}  // namespace hearsay::experiments
