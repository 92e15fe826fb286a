#include "services/rollout/agent_contact.h"

#include <gtest/gtest.h>

namespace hearsay::services::rollout {
namespace {

bool is_lost_after_ten_seconds_of(const Error& error) {
  AgentContact contact;
  for (int second = 1; second <= 10; ++second) contact.on_error(Time{} + std::chrono::seconds(second), error);
  return contact.is_lost(Time{} + std::chrono::seconds(10));
}

TEST(RolloutAgentContact, it_is_lost_ten_seconds_after_the_last_answer) {
  AgentContact contact;
  contact.on_answer(Time{} + std::chrono::seconds(5));
  EXPECT_FALSE(contact.is_lost(Time{} + std::chrono::milliseconds(14'999)));
  EXPECT_TRUE(contact.is_lost(Time{} + std::chrono::seconds(15)));
}

TEST(RolloutAgentContact, an_agent_that_is_down_or_hangs_or_leaves_is_away) {
  for (const Errc code : {Errc::unreachable, Errc::timed_out, Errc::wrong_state})
    EXPECT_TRUE(is_lost_after_ten_seconds_of({code, "", ""}));
}

TEST(RolloutAgentContact, a_refusal_by_role_or_by_an_old_agent_is_an_answer) {
  Error barred{Errc::wrong_state, "", ""};
  barred.is_forbidden = true;
  EXPECT_FALSE(is_lost_after_ten_seconds_of(barred));
  EXPECT_FALSE(is_lost_after_ten_seconds_of({Errc::invalid_argument, "", ""}));
}

}  // namespace
}  // namespace hearsay::services::rollout
