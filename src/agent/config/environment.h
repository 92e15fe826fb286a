// Reads settings from the environment: HEARSAY_JOIN is join, HEARSAY_SWIM_PROBE_INTERVAL is swim.probe_interval. So
// a container needs neither a file nor flags.
//
// An empty variable counts as not set, because `${SEEDS:-}` gives one. Entries of lists are separated by commas or
// spaces, entries of tables, such as role=web, by lines or commas. [[on]], [[leader]] and [[admit]] are only
// possible in files.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/config.h"

namespace hearsay::agent {

// "HEARSAY_SWIM_PROBE_INTERVAL".
std::string variable_of(std::string_view key);

struct FromEnvironment {
  std::optional<std::string> config_file;  // HEARSAY_CONFIG
  std::vector<Given> given;                // override files, and are overridden by flags
  std::vector<std::string> warnings;       // about names that are almost right
};
// Each variable is "NAME=value", and the last pointer is null, as in `environ`.
FromEnvironment read_environment(const char* const* variables);

}  // namespace hearsay::agent
