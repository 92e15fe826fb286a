// Plans whose nodes keep data directories: what survives on a simulated disk, and the figures of voters and
// services.
#include <gmock/gmock.h>

#include "sim/cluster/cluster.h"
#include "sim/driver/simulated_disk.h"

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class OneDisk : public testing::Test {
 protected:
  OneDisk() {
    Config config = Config::of(Profile::lan);
    config.name = "n0";
    cluster.add(config);
  }
  std::function<void()> note(const char* what) {
    return [this, what] { noted += what; };
  }
  SimulatedCluster cluster{{}};
  SimulatedDisk disk{cluster, 0, milliseconds(10), base::Rng(1)};
  std::string noted;
};

TEST_F(OneDisk, writes_keep_their_order_and_the_latest_replaces_one_that_waits) {
  for (const char* state : {"a", "b", "c"}) disk.write_latest("state", note(state));
  disk.when_written("state", note("!"));
  cluster.run_for(seconds(1));
  EXPECT_EQ(noted, "ac!");
}

TEST_F(OneDisk, a_crash_loses_what_was_not_written_and_an_orderly_end_does_not) {
  for (const bool in_order : {false, true}) {
    disk.write("kv", note(in_order ? "kept" : "lost"), note("answered"));
    disk.end(in_order);
    cluster.crash(0);
    cluster.restart(0);
    cluster.run_for(seconds(1));
  }
  EXPECT_EQ(noted, "kept");
}

ClusterReport run_with_agents(std::vector<Fault> faults) {
  ClusterPlan plan;
  plan.nodes = plan.services = 5;
  plan.voters = 3;
  plan.duration = seconds(90);
  plan.faults = std::move(faults);
  const ClusterReport report = run_cluster(plan, [](double) { return true; });
  EXPECT_THAT(report.violations, testing::IsEmpty());
  EXPECT_EQ(report.disagreement, "");
  return report;
}

TEST(PlansWithAgents, a_crashed_instance_goes_sooner_than_one_without_power) {
  EXPECT_FALSE(run_with_agents({}).dead_instance_max);
  const auto crashed = run_with_agents({{.what = Fault::What::crash, .at = seconds(20), .place = 4}});
  EXPECT_LT(crashed.dead_instance_max.value(), milliseconds(500));
  const auto silent = run_with_agents({{.what = Fault::What::power_off, .at = seconds(20), .place = 4}});
  EXPECT_GT(silent.dead_instance_max.value(), seconds(1));
  EXPECT_LT(silent.dead_instance_max.value(), seconds(10));
}

TEST(PlansWithAgents, a_prune_does_not_undo_the_detection_of_a_crash) {
  const auto report = run_with_agents({{.what = Fault::What::crash, .at = seconds(20), .place = 4},
                                       {.what = Fault::What::prune, .at = seconds(30), .place = 0, .other = 4}});
  EXPECT_EQ(report.detections.at(0).times.size(), 4u);
}

TEST(PlansWithAgents, key_commands_alone_leave_a_cluster_that_agrees) {
  run_with_agents({{.what = Fault::What::keys, .at = seconds(10), .place = 2}});
}

TEST(PlansWithAgents, after_a_power_cut_of_all_the_voters_elect_again) {
  const auto report =
      run_with_agents({{.what = Fault::What::power_cut, .at = seconds(20), .lasts = seconds(15), .share = 1}});
  EXPECT_GE(report.leaders.value().elections, 1u);
  EXPECT_GT(report.leaders.value().gap_max, seconds(15));
  EXPECT_LT(report.leaders.value().gap_max, seconds(30));
}

TEST(Agents, a_cluster_that_begins_joined_breaks_no_promise) {
  ClusterPlan plan;
  plan.joined = plan.data_dirs = true;
  plan.services = plan.nodes;
  plan.duration = seconds(20);
  EXPECT_THAT(run_cluster(plan, [](double) { return true; }).violations, testing::IsEmpty());
}

}  // namespace
}  // namespace hearsay::sim
