// Figures about the elections in an agent's configuration. Unlike other names, these should always have a leader.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "agent/leader/election.h"
#include "agent/member/cluster.h"
#include "hearsay/leader.h"

namespace hearsay::agent {

struct ConfiguredElectionFigures {
  static constexpr std::string_view kKind = "configured_elections";
  void fields(Fields& to) const {
    to.number("leaderless", leaderless, "elections in this agent's configuration that have no leader");
  }
  std::string line() const { return std::to_string(leaderless) + " have no leader"; }
  std::uint64_t leaderless = 0;
};

inline ConfiguredElectionFigures figures_of(const std::vector<Election>& elections, const Cluster& cluster) {
  return {static_cast<std::uint64_t>(std::ranges::count_if(elections, [&](const Election& election) {
    const auto leader = cluster.read(ReadLeader{election.name});
    return !leader || !leader->leads();
  }))};
}

}  // namespace hearsay::agent
