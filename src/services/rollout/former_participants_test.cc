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

TEST(FormerParticipants, return_or_are_replaced_within_their_prefix) {
  FormerParticipants former;
  former.resume({{"db/", "w2", kRestartedAt}, {"web/", "w1", kRestartedAt}, {"web/", "w2", kRestartedAt}},
                kRestartedAt);
  former.on_arrival("web/", "w2");
  EXPECT_EQ(former.counted(kRestartedAt).back().name, "w1");
  former.on_arrival("web/", "w3");
  former.on_arrival("web/", "w4");
  EXPECT_EQ(former.counted(kRestartedAt), (std::vector<EphemeralParticipant>{{"db/", "w2", kRestartedAt}}));
}

}  // namespace
}  // namespace hearsay::services::rollout
