// Reads the options and settings of hearsay_start_with, through the same table as an agent.
#pragma once

#include <string>
#include <vector>

#include "hearsay/c.h"
#include "hearsay/host.h"

namespace hearsay::c {

// Throws NoValue. Few programs read the log, so a doubtful setting is an error. A doubtful option only adds a
// warning, because a release has accepted it.
HostOptions options_of(const hearsay_options& options, const char* const* pairs,
                       std::vector<std::string>& warnings);

}  // namespace hearsay::c
