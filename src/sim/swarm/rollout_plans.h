// The swarm's plans for rollouts. Faults that are drawn one by one hardly ever meet in these ways.
#pragma once

#include "sim/swarm/drawing.h"

namespace hearsay::sim {

// Versions are written at the moments of other faults, or so that those meet a later stage. `deadly` is the share
// of those that kill their machines.
void add_rollouts(base::Rng& rng, ClusterPlan& plan, Moments& moments, Duration chaos, double deadly);

// These complete a plan that has its agents and its network.

// Most members are ephemeral workers. The servers are cut off from them, restart, and get a new version.
ClusterPlan with_restarting_rack(base::Rng rng, ClusterPlan plan);
// Less than half of the nodes are cut off, and restart or are wiped one after the other, often before they have
// noticed the cut. Then they get a new version.
ClusterPlan with_rack_restarting_in_turn(base::Rng rng, ClusterPlan plan);
// Machines shut down, leave and come while versions are written, and some fleets are scaled to zero. Most of these
// plans have no accident, so no operator helps, and no good version may be halted.
ClusterPlan with_autoscaled_fleet(base::Rng rng, ClusterPlan plan);
// A version with a file for a group is written. Then all but one or two machines end, and another file is written.
ClusterPlan with_ending_group(base::Rng rng, ClusterPlan plan);
// The same as with_autoscaled_fleet(), but the files of groups are only for machines that come later.
ClusterPlan with_vacant_groups(base::Rng rng, ClusterPlan plan);
// In half of the plans, a member that has shut down is declared failed within seconds. Real soaks outlast the usual
// 30 s, but the simulated ones do not.
ClusterPlan with_early_verdicts(ClusterPlan plan);
// In half of the plans, most machines that shut down never return. Otherwise a wait for them would end by itself.
ClusterPlan with_final_shutdowns(ClusterPlan plan);
// In a quarter of the plans, a machine may get its turn while its service is still booting.
ClusterPlan with_slow_services(ClusterPlan plan);
// In a quarter of the plans, versions have a file that only some machines get.
ClusterPlan with_groups(ClusterPlan plan);
// In a fifth of the plans, a sync may be busy with one command for a long time.
ClusterPlan with_slow_commands(ClusterPlan plan);
// In a quarter of the plans, machines outlive their agents, and some agents are restarted during the stages.
ClusterPlan with_agent_restarts(ClusterPlan plan);

}  // namespace hearsay::sim
