// What the commands that show an overview of the cluster have in common.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/types/overview.h"
#include "cli/command.h"

namespace hearsay::cli {

// The parts of /v1/summary, each with the comma that follows it.
std::vector<Cell> sentence_cells(const api::Summary& summary);
// The same as one line.
std::string sentence_text(const api::Summary& summary, const Terminal& terminal);
// A member's status, with the reason for its silence.
Cell status_cell(const api::Member& member);
// The style of a notice.
Style style_of_kind(std::string_view kind);

}  // namespace hearsay::cli
