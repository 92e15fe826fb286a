// The result of `hearsay sim relay` for people and for programs, beside what was measured in Bitcoin and Ethereum.
#pragma once

#include <boost/json/value.hpp>
#include <span>

#include "console/terminal.h"
#include "experiments/relay/study.h"

namespace hearsay::relay {

void print_study(const Study& study, std::span<const Row> rows, console::Terminal& terminal);
boost::json::value study_json(const Study& study, std::span<const Row> rows);

}  // namespace hearsay::relay
