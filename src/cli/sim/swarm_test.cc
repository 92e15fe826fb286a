// The command that the swarm prints repeats exactly the same plan.
#include <gmock/gmock.h>

#include <boost/json/parse.hpp>

#include "experiments/cluster/cluster_report.h"
#include "experiments/plan/plan_words.h"
#include "sim/swarm/swarm.h"
#include "support/said.h"

namespace hearsay::cli {
namespace {

void expect_same_run(const sim::ClusterPlan& plan, const std::string& what) {
  std::string words = experiments::plan_words(plan);
  std::erase(words, '"');  // as a shell would
  const auto said = tests::say_line("sim cluster " + words + " --format json");
  ASSERT_THAT(said.err, testing::IsEmpty()) << what;
  const auto report = sim::run_cluster(plan, [](double) { return true; });
  EXPECT_EQ(boost::json::parse(said.out).at("trace_hash").as_string(), experiments::hash_text(report.trace_hash))
      << what;
}

TEST(PlanOptions, repeat_the_plans_of_the_swarm) {
  for (const Family family : {Family::swim, Family::heartbeat}) {
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
      expect_same_run(sim::swarm_plan(seed, family),
                      std::string(name_of(family)) + ", seed " + std::to_string(seed));
    }
    expect_same_run(sim::kv_swarm_plan(1, family), std::string(name_of(family)) + " with shared configuration");
  }
  for (std::uint64_t seed = 1; seed <= 4; ++seed)
    expect_same_run(sim::with_zones(sim::swarm_plan(seed)), "with zones");
  for (std::uint64_t seed = 1; seed <= 12; ++seed)
    expect_same_run(sim::all_swarm_plan(seed), "all features, seed " + std::to_string(seed));
}

TEST(PlanOptions, know_who_has_joined_and_how_long_to_wait) {
  sim::ClusterPlan plan;
  plan.joined = true;
  plan.duration = plan.patience = std::chrono::seconds(5);
  plan.settle_max = std::chrono::minutes(3);
  EXPECT_THAT(experiments::plan_words(plan),
              testing::AllOf(testing::HasSubstr(" --joined"), testing::HasSubstr(" --set cluster.settle_max=3m"),
                             testing::HasSubstr(" --set cluster.patience=5s")));
  expect_same_run(plan, "joined");
}

TEST(PlanOptions, keep_the_order_of_the_faults) {
  using What = sim::Fault::What;
  using std::chrono::seconds;
  sim::ClusterPlan plan;
  plan.faults = {{.what = What::write, .at = seconds(1), .place = 1},
                 {.what = What::mass_restart, .at = seconds(5), .lasts = seconds(2), .share = 0.5},
                 {.what = What::swizzle, .at = seconds(20), .lasts = seconds(9), .place = 2}};
  expect_same_run(plan, "each fault draws from the random stream of its number");
}

}  // namespace
}  // namespace hearsay::cli
