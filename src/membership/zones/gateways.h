// Which members speak with other zones. Every node computes it from its table, without any messages.
//
// The gateways of a zone are up to three of its members that are up: of those with the highest rank, the ones whose
// names have the highest hashes, on different machines first. So a gateway that fails is replaced at once, and so
// is one that says that it stops. Its own zone also replaces it while it stands still or its port refuses.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "membership/table/member_table.h"

namespace hearsay::zones {

inline constexpr std::size_t kGateways = 3;

struct Roster {
  std::vector<MemberId> members;  // that have not left
  std::vector<MemberId> gateways;
  std::vector<MemberId> reserves;    // up, and no gateways
  std::vector<MemberId> remembered;  // up, and only known from this node's last run
  MemberId newest;                   // the last to come, of those that could be gateways; invalid: none is up
  std::uint32_t up = 0;
};
// By the name of the zone.
using Rosters = std::map<std::string, Roster, std::less<>>;

// O(N log N).
Rosters make_rosters(const table::MemberTable& members);

}  // namespace hearsay::zones
