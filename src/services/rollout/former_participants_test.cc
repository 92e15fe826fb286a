#include "services/rollout/former_participants.h"

#include <gtest/gtest.h>

namespace hearsay::services::rollout {
namespace {

constexpr WallTime kRestartedAt{std::chrono::seconds(1'700'000'000)};

TEST(FormerParticipants, count_for_an_hour_even_if_the_clock_was_set_back) {
  FormerParticipants former;
  former.resume({{"web/", "w1", kRestartedAt}, {"web/", "w2", kRestartedAt + std::chrono::hours(48)}},
                kRestartedAt);
  EXPECT_EQ(former.counted(kRestartedAt + std::chrono::minutes(59)).size(), 2u);
  EXPECT_EQ(former.counted(kRestartedAt + std::chrono::minutes(71)).size(), 0u);
}

TEST(FormerParticipants, a_member_that_has_gone_is_forgotten_for_all_prefixes) {
  FormerParticipants former;
  former.resume({{"db/", "w2", kRestartedAt}, {"web/", "w1", kRestartedAt}, {"web/", "w2", kRestartedAt}},
                kRestartedAt);
  former.forget("w2");
  EXPECT_EQ(former.counted(kRestartedAt), (std::vector<RolloutParticipant>{{"web/", "w1", kRestartedAt}}));
}

TEST(FormerParticipants, a_member_has_ended_only_until_it_is_back) {
  FormerParticipants former;
  former.resume({{"web/", "w1", kRestartedAt}, {"web/", "w2", kRestartedAt}}, kRestartedAt);
  former.forget("w2");
  EXPECT_FALSE(former.has_ended("web/", "w1"));
  EXPECT_TRUE(former.has_ended("web/", "w2"));
  former.on_back("w2");
  EXPECT_FALSE(former.has_ended("web/", "w2"));
}

TEST(FormerParticipants, a_list_that_was_cut_or_has_expired_is_not_whole) {
  FormerParticipants former;
  former.resume({{"cut/", "w1", kRestartedAt},
                 {"old/", "w1", kRestartedAt - std::chrono::hours(2), RolloutParticipant::Kind::counted, true},
                 {"web/", "w1", kRestartedAt, RolloutParticipant::Kind::counted, true}},
                kRestartedAt);
  EXPECT_FALSE(former.was_whole("cut/"));
  EXPECT_FALSE(former.was_whole("old/"));
  EXPECT_TRUE(former.was_whole("web/"));
}

}  // namespace
}  // namespace hearsay::services::rollout
