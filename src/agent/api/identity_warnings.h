// What `hearsay identity list` points out.
#pragma once

#include "hearsay/identity.h"

namespace hearsay::agent {

std::vector<std::string> identity_warnings(const Identities& all);
// What does not hold on members of release 0.4. Empty if there are none.
std::vector<std::string> waiting_protections(const Identities& all);

}  // namespace hearsay::agent
