// The type of `[[leader]]`.
#pragma once

#include "agent/config/config.h"

namespace hearsay::agent {

settings::Field election_tables(std::vector<Election>& place);
// Reports a voter without a disk, an even number of voters, and an address that is only a port.
void check_elections(Loaded& loaded);

}  // namespace hearsay::agent
