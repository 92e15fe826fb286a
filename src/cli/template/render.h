// Fills a template with what the cluster has.
//
// A value between two braces must be one word, so that its writer cannot add a line or a directive. An item
// of a list whose value is missing or is no word is left out, so that one member cannot freeze the file either.
#pragma once

#include <set>
#include <string>

#include "cli/template/data.h"

namespace hearsay::cli {

// `path` names it in messages. `warnings` gets a sentence for each item that is left out. Errors: invalid_config
// (the template, or what it names); those of `ask`.
Result<std::string> render_template(const std::string& path, const std::string& text, const AskCluster& ask,
                                    std::set<std::string>& warnings);

}  // namespace hearsay::cli
