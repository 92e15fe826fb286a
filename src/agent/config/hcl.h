// Reads the part of HashiCorp's configuration language (version 1) that Consul's service definitions use: blocks,
// attributes, lists, comments and heredocs (docs/decisions/0066). As in Consul, "${...}" is ordinary text.
#pragma once

#include <boost/json/fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/result.h"

namespace hearsay::agent {

// The same document as a JSON object. Blocks with one name become a list. Errors: invalid_argument, with the line.
// `warnings` gets what Consul accepts, although something else was probably meant.
Result<boost::json::value> parse_hcl(std::string_view text, std::vector<std::string>* warnings = nullptr);

}  // namespace hearsay::agent
