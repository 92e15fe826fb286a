// The swarm: a seed chooses the size of a cluster, its settings, its network and its faults. While faults happen,
// the invariants must hold. After they have ended, the cluster must agree within a stated time.
#pragma once

#include "sim/cluster/cluster.h"

namespace hearsay::sim {

// The plan for this seed. The faults end early enough for any correct cluster to agree again. The plans for both
// protocols have the same network and faults, but different settings.
ClusterPlan swarm_plan(std::uint64_t seed, Family family = Family::swim);
// The same, and all nodes write the shared configuration. Some are away for longer than deletions are remembered,
// clocks are wrong by hours, disks are kept or lost.
ClusterPlan kv_swarm_plan(std::uint64_t seed, Family family = Family::swim);
// This plan of the swim protocol with two to four zones. Some nodes have none, and some zones do not reach each
// other for a while.
ClusterPlan with_zones(ClusterPlan plan);

// A plan with data directories. The seed also chooses protocol and zones, and which features and faults there are.
ClusterPlan all_swarm_plan(std::uint64_t seed);
// Only one kind of those plans: versions are rolled out while machines come and go.
ClusterPlan rollout_swarm_plan(std::uint64_t seed);
// The same, but a sync always ends with its agent, and its commands take no time.
ClusterPlan whole_machines_plan(std::uint64_t seed);
// The same, but every machine that shuts down returns, and has the usual time for that.
ClusterPlan returning_fleet_plan(std::uint64_t seed);
// The same, but one machine after another is replaced, all the time.
ClusterPlan replaced_fleet_plan(std::uint64_t seed);

// The longest time that this cluster may need after the last fault until all nodes agree.
Duration quiet_time(const Config& config, std::size_t nodes);

struct Verdict {
  // Broken invariants and missing agreement; empty: all is well.
  std::vector<std::string> wrong;
  // Some nodes that disagree could not contact each other any more, so agreement was required within each part.
  bool apart = false;
};
Verdict judge(const ClusterPlan& plan);

// Returns a smaller plan that fails as well: faults and nodes are removed as long as the failure stays, with at
// most `tries` runs. REQUIRES: the plan fails.
ClusterPlan shrink(ClusterPlan plan, std::size_t tries);

}  // namespace hearsay::sim
