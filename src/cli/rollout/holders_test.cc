#include "cli/rollout/holders.h"

#include <gmock/gmock.h>

namespace hearsay::cli {
namespace {

TEST(RolloutHolders, an_agent_that_does_not_answer_confirms_nothing_and_is_named_as_the_cause) {
  ClientOptions options;
  options.http = "unix:" + ::testing::TempDir() + "no-agent.sock";
  api::Rollout rollout;
  rollout.now.prefix = "web/";
  const RolloutHolders holders = ask_rollout_holders(*ApiClient::create(options), rollout);
  EXPECT_FALSE(holders.can_stop_rollout());
  EXPECT_FALSE(holders.confirm_status());
  EXPECT_FALSE(holders.is_agent_too_old);
  EXPECT_THAT(holders.who_is_missing(), ::testing::HasSubstr("no-agent.sock"));
}

}  // namespace
}  // namespace hearsay::cli
