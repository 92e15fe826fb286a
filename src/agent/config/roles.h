// The setting [[access_role]].
#pragma once

#include <vector>

#include "agent/access/role.h"
#include "settings/types.h"

namespace hearsay::agent {

settings::Field role_tables(std::vector<Role>& place);

}  // namespace hearsay::agent
