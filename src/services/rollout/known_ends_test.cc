#include "services/rollout/known_ends.h"

#include <gtest/gtest.h>

namespace hearsay::services::rollout {
namespace {

Now after_minutes(int count) {
  const std::chrono::minutes elapsed(count);
  return {Time{} + elapsed, WallTime{std::chrono::seconds(1'700'000'000)} + elapsed};
}

TEST(KnownEnds, only_a_later_run_replaces_an_end) {
  KnownEnds ends;
  ends.remember("web/", "n2", {.run = 7}, after_minutes(0));
  ends.remember("web/", "n2", {.run = 6, .has_left = true}, after_minutes(1));
  ends.remember("web/", "n2", {.run = 7, .is_announced = true}, after_minutes(2));
  const OrderlyEnd end = ends.find("web/", "n2", after_minutes(3)).value();
  EXPECT_EQ(end.ago, std::chrono::minutes(3));
  EXPECT_TRUE(end.is_announced);
  EXPECT_FALSE(end.has_left);
  ends.remember("web/", "n2", {.run = 8}, after_minutes(3));
  EXPECT_FALSE(ends.find("web/", "n2", after_minutes(3)).value().is_announced);
}

TEST(KnownEnds, after_an_hour_only_the_latest_leaves_and_the_needed_ends_remain) {
  KnownEnds ends;
  for (int job = 0; job < 300; ++job) {
    const OrderlyEnd leave{.run = 1, .ago = std::chrono::seconds(job), .has_left = true};
    ends.remember("web/", "job-" + std::to_string(job), leave, after_minutes(0));
  }
  for (const char* name : {"stopped", "planned"}) ends.remember("web/", name, {.run = 1}, after_minutes(0));
  EXPECT_EQ(ends.recent(after_minutes(1)).at("web/").size(), 302u);
  ends.remember("web/", "planned", {.run = 1}, after_minutes(59));
  const Now now = after_minutes(61);
  ends.expire(now.wall);
  EXPECT_TRUE(ends.recent(now).empty());
  EXPECT_EQ(ends.saved_leaves(now.wall).size(), 256u);
  for (const char* name : {"job-255", "planned"}) EXPECT_TRUE(ends.find("web/", name, now)) << name;
  for (const char* name : {"job-256", "stopped"}) EXPECT_FALSE(ends.find("web/", name, now)) << name;
}

}  // namespace
}  // namespace hearsay::services::rollout
