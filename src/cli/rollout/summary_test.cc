#include "cli/rollout/summary.h"

#include <gmock/gmock.h>

namespace hearsay::cli {

TEST(RolloutSummary,
     a_block_by_silence_advises_to_skip_the_member_that_is_down_or_else_the_one_that_does_not_begin) {
  api::Rollout rollout;
  rollout.now.prefix = "web/";
  rollout.now.version = "2";
  rollout.now.state = "blocked";
  rollout.now.stage = 1;
  rollout.cause = "member_silent";
  rollout.members = {{.name = "a", .stage = 1, .state = "waiting"}, {.name = "b", .stage = 2, .state = "waiting"}};
  EXPECT_THAT(rollout_remarks(rollout), testing::EndsWith("to continue without it: hearsay rollout skip web/ a\n"));
  rollout.members[1].state = "down";
  EXPECT_THAT(rollout_remarks(rollout), testing::EndsWith("to continue without it: hearsay rollout skip web/ b\n"));
}

TEST(RolloutSummary, a_member_that_has_got_a_tag_meanwhile_counts_as_back) {
  api::Rollout rollout;
  rollout.good = "1";
  rollout.now.version = "2";
  rollout.now.state = "halted";
  rollout.members = {{.name = "a", .state = "failed"}, {.name = "b", .state = "waiting"}};
  rollout.members[0].version = "partial";
  rollout.members[1].version = "1";
  EXPECT_EQ(rollout_result(rollout), "2 members have the version before\n");
}

TEST(RolloutSummary, an_agent_that_may_have_left_is_told_to_join_before_it_is_told_to_skip) {
  api::Rollout rollout;
  rollout.now.state = "blocked";
  rollout.now.reason = "if this agent had left, and its cluster still runs, use `hearsay join`";
  rollout.cause = "too_few_members";
  rollout.members = {{.name = "a", .state = "down"}};
  EXPECT_THAT(rollout_remarks(rollout), testing::ContainsRegex("hearsay join ADDRESS\n.*hearsay rollout skip"));
}

TEST(RolloutSummary, a_member_that_was_broken_before_its_turn_can_be_left_out) {
  api::Rollout rollout;
  rollout.now.prefix = "web/";
  rollout.now.version = "2";
  rollout.now.state = "halted";
  rollout.now.reason = "a: after 5s, web is critical";
  rollout.members = {{.name = "a", .stage = 1, .state = "failed"}};
  EXPECT_THAT(rollout_remarks(rollout), testing::Not(testing::HasSubstr("skip")));
  rollout.now.reason = "a: after 5s, as before, web is critical";
  EXPECT_THAT(rollout_remarks(rollout), testing::HasSubstr("before you resume: hearsay rollout skip web/ a\n"));
}

TEST(RolloutSummary, it_says_how_a_member_was_that_has_ended_in_its_trial) {
  api::Rollout rollout;
  rollout.members = {{.name = "a", .state = "down", .note = "it had turned unhealthy"}};
  EXPECT_THAT(rollout_remarks(rollout), testing::Not(testing::HasSubstr("unhealthy")));
  rollout.ended_in_trial = {"a"};
  EXPECT_THAT(rollout_remarks(rollout), testing::StartsWith("a: it had turned unhealthy\n"));
}

}  // namespace hearsay::cli
