// The keys that operators write, and who may write them (ClusterPlan::limited_roles).
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>

#include "hearsay/identity.h"
#include "sim/plan.h"

namespace hearsay::sim {

// The first two are only written together.
inline constexpr std::array kOperatorKeys{"pair/a", "pair/b", "one", "two", "three"};

// Each key is left to two thirds of the nodes. `key`: an index of kOperatorKeys.
inline bool may_write(const ClusterPlan& plan, Place place, std::size_t key) {
  return !plan.limited_roles || place == 0 || (place + std::max<std::size_t>(key, 1)) % 3 != 0;
}

// It allows all that the other features do.
inline MemberRole limited_role_of(const ClusterPlan& plan, Place place) {
  MemberRole role{
      "limited",
      {"agent", "event:*", "file:*", "kv:large", "kv:web/*", "leader:*", "query:*", "rollout:*", "service:*"}};
  for (std::size_t key = 0; key < kOperatorKeys.size(); ++key) {
    if (may_write(plan, place, key)) role.write.push_back(std::string("kv:") + kOperatorKeys[key]);
  }
  return role;
}

}  // namespace hearsay::sim
