// Turns files that were written for Consul into the requests of `service register`.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/result.h"

namespace hearsay::cli {

struct Registrations {
  std::vector<boost::json::object> bodies;           // each has an "id"
  std::vector<std::string> warnings{};               // about parts that have no effect
  std::vector<boost::json::object> without_notes{};  // the bodies of a file, for an agent that has no room for them
};

// The text is {"Name": ...}, or has "service" or "services". Errors: invalid_argument.
Result<Registrations> read_service_file(std::string_view text);
// A file, or all *.json and *.hcl files of a directory in the order of their names. Errors: also io, too_large.
Result<Registrations> read_service_path(const std::string& path);

}  // namespace hearsay::cli
