// The type of `[[on]]`.
#pragma once

#include "agent/config/config.h"

namespace hearsay::agent {

// Reading also checks that the programs exist.
settings::Field handler_tables(std::vector<Handler>& place);

}  // namespace hearsay::agent
