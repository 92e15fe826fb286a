#include "agent/member/first_answers.h"

#include <gtest/gtest.h>

namespace hearsay::agent {
namespace {

using namespace std::chrono_literals;
constexpr FirstAnswers::Clock::time_point kStart{100s};

Notice joined(bool is_self) {
  MemberChange change;
  change.member.is_self = is_self;
  return {{}, change};
}

TEST(FirstAnswers, an_agent_that_expects_nobody_answers_at_once) {
  EXPECT_TRUE(FirstAnswers(true, kStart).are_due(kStart));
}

TEST(FirstAnswers, come_soon_after_the_first_other_member) {
  FirstAnswers answers(false, kStart);
  answers.on_notice(joined(true), kStart);
  EXPECT_FALSE(answers.are_due(kStart + 4s));
  answers.on_notice(joined(false), kStart + 200ms);
  answers.on_notice(joined(false), kStart + 900ms);
  EXPECT_FALSE(answers.are_due(kStart + 1100ms));
  EXPECT_TRUE(answers.are_due(kStart + 1200ms));
}

TEST(FirstAnswers, do_not_wait_for_ever) { EXPECT_TRUE(FirstAnswers(false, kStart).are_due(kStart + 5s)); }

}  // namespace
}  // namespace hearsay::agent
