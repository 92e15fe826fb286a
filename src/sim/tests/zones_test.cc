// What zones promise, measured in clusters of three zones that are 50 ms apart.
#include <gtest/gtest.h>

#include <cstdlib>

#include "sim/swarm/swarm.h"

namespace hearsay::sim {
namespace {

using namespace std::chrono_literals;

ClusterPlan three_zones(std::vector<Fault> faults) {
  ClusterPlan plan;
  plan.nodes = 30;
  plan.joined = plan.zoned = true;
  plan.duration = 100s;
  plan.zones = {{"a", 0, 9}, {"b", 10, 19}, {"c", 20, 29}};
  plan.network.latency = 50ms;
  plan.network.loss = 0.005;
  for (const Zone& zone : plan.zones)
    plan.network.special.push_back({zone.first, zone.last, zone.first, zone.last, {}});
  plan.faults = std::move(faults);
  return plan;
}

ClusterReport run_unharmed(const ClusterPlan& plan) {
  ClusterReport report = run_cluster(plan, [](double) { return true; });
  EXPECT_EQ(report.violations, std::vector<std::string>());
  EXPECT_EQ(report.avoidable, "");
  EXPECT_EQ(report.false_deaths, 0u);
  return report;
}

Fault cut_off_a(Duration lasts) { return {.what = Fault::What::cut, .at = 20s, .lasts = lasts, .place = 9}; }
const Fault kSpokes{.what = Fault::What::cut, .lasts = 1h, .place = 19, .other = 10, .against = {{20, 29}}};

TEST(Zones, a_cut_of_a_minute_is_one_notice_for_each_zone_and_no_verdict) {
  const auto report = run_unharmed(three_zones({cut_off_a(60s)}));
  EXPECT_EQ(report.false_suspicions + report.refutations, 0u);
  EXPECT_EQ(report.zones.notices, 2u * (10 * 2 + 20));
  EXPECT_LE(report.zones.last_cut_off.value(), 30s);
  EXPECT_LE(report.zones.last_back.value(), 84s);
}

TEST(Zones, the_timeout_says_when_a_zone_is_cut_off_and_the_interval_what_that_costs) {
  ClusterPlan plan = three_zones({cut_off_a(5s)});
  plan.duration = 40s;
  const auto usual = run_unharmed(plan);
  EXPECT_EQ(usual.zones.notices, 0u);
  plan.config.zones.interval = 250ms;
  plan.config.zones.timeout = 2s;
  const auto quick = run_unharmed(plan);
  EXPECT_LE(quick.zones.last_cut_off.value(), 23s);
  EXPECT_GT(quick.bytes_across_per_s(), 2 * usual.bytes_across_per_s());
}

TEST(Zones, a_line_that_flaps_goes_unnoticed) {
  const Fault flap{.what = Fault::What::flap, .at = 20s, .lasts = 60s, .place = 9, .amount = 2s};
  EXPECT_EQ(run_unharmed(three_zones({flap})).zones.notices, 0u);
}

TEST(Zones, spokes_hear_of_a_crash_through_the_hub_within_a_second) {
  const auto report = run_unharmed(three_zones({kSpokes, {.what = Fault::What::crash, .at = 30s, .place = 15}}));
  EXPECT_EQ(report.false_suspicions, 0u);
  EXPECT_FALSE(report.zones.last_cut_off);
  ASSERT_EQ(report.detections.at(0).times.size(), 29u);
  EXPECT_LE(report.detections[0].times.back(), 1s);
}

TEST(Zones, what_happened_during_a_cut_is_known_soon_after_it) {
  ClusterPlan plan = three_zones(
      {kSpokes,
       {.what = Fault::What::cut, .at = 20s, .lasts = 60s, .place = 19, .other = 10, .against = {{0, 9}}}});
  Place place = 10;
  for (const auto what : {Fault::What::crash, Fault::What::leave, Fault::What::tags})
    plan.faults.push_back({.what = what, .at = 30s, .place = place++});
  plan.duration = 84s;
  run_unharmed(plan);
  for (const auto what : {Fault::What::write, Fault::What::event, Fault::What::kv})
    plan.faults.push_back({.what = what, .at = 30s, .place = place++});
  plan.duration = 95s;
  run_unharmed(plan);
}

TEST(Zones, a_zone_that_splits_loses_nobody_while_other_zones_reach_both_halves) {
  run_unharmed(three_zones({{.what = Fault::What::cut, .at = 20s, .lasts = 60s, .place = 4, .against = {{5, 9}}}}));
}

TEST(Zones, news_crosses_while_all_gateways_of_a_zone_stand_still) {
  ClusterPlan plan = three_zones({{.what = Fault::What::crash, .at = 32s, .place = 15}});
  for (const Place gateway : {6u, 7u, 9u})
    plan.faults.push_back({.what = Fault::What::pause, .at = 20s, .lasts = 25s, .place = gateway});
  plan.duration = 60s;
  const auto report = run_unharmed(plan);
  EXPECT_FALSE(report.zones.last_cut_off);
  EXPECT_LE(report.detections.at(0).times.at(25), 1s) << "all but the three";
}

TEST(Zones, an_update_crosses_at_most_once_for_each_gateway_and_zone) {
  ClusterPlan plan = three_zones({{.what = Fault::What::tags, .at = 5s, .place = 5}});
  plan.duration = 7s;
  EXPECT_LE(run_unharmed(plan).counters[Count::zone_rumors], 18u);
}

TEST(Zones, members_of_a_lost_zone_stay_forgotten_at_nodes_without_a_zone) {
  EXPECT_EQ(judge(with_zones(swarm_plan(84))).wrong, std::vector<std::string>());
}

TEST(Zones, seeds_of_the_swarm_hold_every_invariant_and_agree_in_the_end) {
  const char* wanted = std::getenv("HEARSAY_SEEDS");
  const std::uint64_t seeds = wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : 50;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    for (const auto& what : judge(with_zones(seed % 10 == 0 ? kv_swarm_plan(seed) : swarm_plan(seed))).wrong)
      ADD_FAILURE() << "seed " << seed << ": " << what;
  }
}

}  // namespace
}  // namespace hearsay::sim
