// What the commands that show an overview of the cluster have in common.
#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command.h"

namespace hearsay::cli {

// The parts of /v1/summary, each with the comma that follows it.
std::vector<Cell> sentence_cells(const boost::json::value& summary);
// The same as one line.
std::string sentence_text(const boost::json::value& summary, const Terminal& terminal);
// A member's status, with the reason for its silence.
Cell status_cell(const boost::json::value& member);
// The style of a notice.
Style style_of_kind(std::string_view kind);
// "a, b" from a list of texts.
std::string names_at(const boost::json::value& object, std::string_view key);

}  // namespace hearsay::cli
