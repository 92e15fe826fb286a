// Checks with "alias_node", which share the health of a member or of one of its instances.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/checks/definition.h"
#include "hearsay/member.h"
#include "hearsay/service.h"

namespace hearsay::agent {

// None: this agent knows no such member or instance.
std::optional<Health> find_aliased_health(const CheckDefinition& check, const std::vector<Member>& members,
                                          const Services& node);
// "db on n2 is passing"
std::string describe_aliased(const CheckDefinition& check, std::optional<Health> health);

}  // namespace hearsay::agent
