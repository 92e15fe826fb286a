// Rounds and messages for many sizes, fanouts and modes, next to the figure that texts usually give: log2 N
// rounds.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "console/terminal.h"
#include "experiments/epidemic/settings.h"

namespace hearsay::experiments {

struct SpreadTable {
  struct Line {
    epidemic::Settings settings;
    bool exact = false;
    double mean = 0;
    double error = 0;  // standard error of the mean; 0: exact
    double p99 = 0;
    double messages = 0;
    std::uint32_t claimed = 0;  // rounds
  };
  std::vector<Line> lines;
  bool interrupted = false;  // some lines are missing
};
// `common`: everything except size, fanout and mode. `on_progress` is called now and then with the share that is
// done. If it returns false, the run ends.
SpreadTable make_spread_table(const epidemic::Settings& common, const std::function<bool(double)>& on_progress);

void print_table(const SpreadTable& table, console::Terminal& terminal);
boost::json::object table_json(const SpreadTable& table);
std::string table_csv(const SpreadTable& table);

}  // namespace hearsay::experiments
