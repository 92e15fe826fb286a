#include "sim/files/file_spread.h"

#include <gtest/gtest.h>

namespace hearsay::sim {
namespace {

// docs/files.md has the same with 200 members and 1 GiB, and its test runs that.
FilePlan small_file_plan(std::uint32_t members, std::uint64_t mib) {
  FilePlan plan;
  plan.members = members;
  plan.bytes = mib << 20;
  return plan;
}

TEST(FileSpread, all_have_it_in_little_more_than_the_time_of_one_copy) {
  const FileReport report = spread_file(small_file_plan(30, 200));
  ASSERT_TRUE(report.all);
  EXPECT_GE(*report.all, report.bound);
  EXPECT_LT(*report.all, report.bound * 115 / 100);
  EXPECT_LT(report.origin_copies, 1.2);
  EXPECT_LT(report.copies_received, 1.05);
  EXPECT_EQ(report.blamed, 0u);
}

TEST(FileSpread, each_zone_fetches_one_copy) {
  FilePlan plan = small_file_plan(30, 40);
  plan.zones = 3;
  const FileReport report = spread_file(plan);
  ASSERT_TRUE(report.all);
  EXPECT_NEAR(report.copies_across, 1, 0.1);
}

TEST(FileSpread, liars_and_silent_members_are_named_and_nobody_else) {
  FilePlan plan = small_file_plan(20, 40);
  plan.wrong = plan.silent = 0.1;
  const FileReport report = spread_file(plan);
  EXPECT_TRUE(report.all);
  EXPECT_EQ(report.blamed, 4u);
  EXPECT_EQ(report.blamed_wrongly, 0u);
}

TEST(FileSpread, everybody_gets_it_whatever_goes_wrong) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    FilePlan plan = small_file_plan(static_cast<std::uint32_t>(2 + seed * 7 % 25), 0);
    plan.seed = seed;
    plan.bytes = 1 + seed * seed * 7919 % (6 << 20);
    plan.zones = std::min(plan.members, static_cast<std::uint32_t>(1 + seed % 4));
    if (plan.members > 5) plan.slow = plan.dying = plan.wrong = plan.silent = 0.05 * static_cast<double>(seed % 3);
    EXPECT_TRUE(spread_file(plan).all) << "seed " << seed;
  }
}

TEST(FileSpread, the_same_seed_gives_the_same_run) {
  FilePlan plan = small_file_plan(12, 10);
  const auto first = spread_file(plan).all;
  EXPECT_EQ(spread_file(plan).all, first);
  plan.seed = 2;
  EXPECT_NE(spread_file(plan).all, first);
}

}  // namespace
}  // namespace hearsay::sim
