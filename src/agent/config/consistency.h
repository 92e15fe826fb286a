// Checks an agent's settings against each other, and reads the files that they name.
#pragma once

#include "agent/config/config.h"

namespace hearsay::agent {

void check_consistency(Loaded& loaded);

}  // namespace hearsay::agent
