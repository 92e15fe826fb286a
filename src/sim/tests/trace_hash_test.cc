// The same plan gives the same trace with every compiler and every level of optimisation. The hashes of a few
// plans were recorded once. A change here needs a reason: other bytes on the wire, other times, another order.
#include <gtest/gtest.h>

#include "sim/cluster/cluster.h"
#include "sim/swarm/swarm.h"

namespace hearsay::sim {
namespace {

std::uint64_t hash_of(const ClusterPlan& plan) {
  return run_cluster(plan, [](double) { return true; }).trace_hash;
}

TEST(TraceHash, of_a_plain_cluster) {
  ClusterPlan plan;
  plan.network.loss = 0.05;
  plan.network.jitter = std::chrono::milliseconds(2);
  plan.faults = {{.what = Fault::What::crash, .at = std::chrono::seconds(10), .place = 3}};
  EXPECT_EQ(hash_of(plan), 14557166581704273295u);
}

TEST(TraceHash, of_a_cluster_with_log_normal_latency) {
  ClusterPlan plan;
  plan.network.sigma = 0.7;
  plan.network.latency = std::chrono::milliseconds(20);
  plan.network.duplicate = 0.1;
  plan.network.reorder = 0.1;
  plan.network.bandwidth = 100'000;
  EXPECT_EQ(hash_of(plan), 11619059718788349392u);
}

TEST(TraceHash, of_some_seeds_of_the_swarm) {
  EXPECT_EQ(hash_of(swarm_plan(2)), 10858410562203118192u);
  EXPECT_EQ(hash_of(swarm_plan(11)), 8212563555678536508u);
  EXPECT_EQ(hash_of(swarm_plan(27)), 5998525801404378288u);
}

// These run every feature, and members come and go in the first.
TEST(TraceHash, of_agents_with_all_features) {
  EXPECT_EQ(hash_of(all_swarm_plan(372576)), 9395799218462227078u);
  EXPECT_EQ(hash_of(all_swarm_plan(447801)), 4201412420664117824u);
}

}  // namespace
}  // namespace hearsay::sim
