// What the certificates say about a member's part in the rollouts of a prefix.
#pragma once

#include <string>

#include "services/service.h"

namespace hearsay::services::rollout {

enum class Permission : std::uint8_t {
  allowed,  // also in a cluster without identities
  barred,
  unknown,  // no valid certificate has this name
};

// Works for forgotten members, too, because their certificates stay.
Permission permission_of(const component::Context& context, const std::string& name, const std::string& prefix);

}  // namespace hearsay::services::rollout
