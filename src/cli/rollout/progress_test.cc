#include "cli/rollout/progress.h"

#include <gtest/gtest.h>

namespace hearsay::cli {

TEST(RolloutProgress, another_order_of_the_same_members_is_no_progress) {
  const RolloutProgress two{"stage 2 of 3: a and b are applying it", {{"a", "applying"}, {"b", "applying"}}};
  EXPECT_TRUE(is_same_progress(two, {"stage 2 of 3: b and a are applying it", two.states}));
  EXPECT_FALSE(is_same_progress(two, {"stage 3 of 3: a and b are applying it", two.states}));
  EXPECT_FALSE(is_same_progress({}, two));
  const RolloutProgress three{"a and 2 others are applying it",
                              {{"a", "applying"}, {"b", "applying"}, {"c", "applying"}}};
  EXPECT_TRUE(is_same_progress(three, {"c and 2 others are applying it", three.states}));
}

TEST(RolloutProgress, the_turn_of_another_member_is_progress) {
  EXPECT_FALSE(is_same_progress({"a is applying it", {{"a", "applying"}, {"b", "waiting"}}},
                                {"b is applying it", {{"a", "soaking"}, {"b", "applying"}}}));
}

}  // namespace hearsay::cli
