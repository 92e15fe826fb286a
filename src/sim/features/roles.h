// The keys that operators write, and who may write them (ClusterPlan::limited_roles).
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <string>

#include "hearsay/identity.h"
#include "sim/cluster/plan.h"

namespace hearsay::sim {

// The first two are only written together.
inline constexpr std::array kOperatorKeys{"pair/a", "pair/b", "one", "two", "three"};

// By place, the key that a narrower role takes away, or soon will. Keys are indexes of kOperatorKeys.
using WithdrawnKeys = std::map<Place, std::size_t>;

// At first, each key is left to two thirds of the nodes.
inline bool may_write(const ClusterPlan& plan, const WithdrawnKeys& withdrawn, Place place, std::size_t key) {
  if (!plan.limited_roles || place == 0) return true;
  const auto write_of = [](std::size_t index) { return std::max<std::size_t>(index, 1); };
  const auto lost = withdrawn.find(place);
  return (place + write_of(key)) % 3 != 0 && (lost == withdrawn.end() || write_of(lost->second) != write_of(key));
}

// With a thief, this member lies (lying_member.cc).
inline Place liar_of(const ClusterPlan& plan) { return plan.nodes - 1; }

// It allows all that the other features do. But only every second member may remove others.
inline MemberRole limited_role_of(const ClusterPlan& plan, const WithdrawnKeys& withdrawn, Place place) {
  MemberRole role{"limited",
                  {"event:*", "file:*", "kv:large", "kv:web/*", "leader:*", "query:*", "rollout:*", "service:*"}};
  if (plan.one_deployer) std::erase(role.write, "kv:web/*");
  if (place % 2 == 1 && place != liar_of(plan)) role.write.emplace_back("agent");
  for (std::size_t key = 0; key < kOperatorKeys.size(); ++key) {
    if (may_write(plan, withdrawn, place, key)) role.write.push_back(std::string("kv:") + kOperatorKeys[key]);
  }
  return role;
}

}  // namespace hearsay::sim
