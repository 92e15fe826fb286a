#include "membership/trust/replay_window.h"

#include <gtest/gtest.h>

namespace hearsay::trust {
namespace {

TEST(ReplayWindow, each_number_is_taken_once_in_any_order) {
  ReplayWindow window;
  for (const std::uint32_t number : {3u, 0u, 4u, 2u, 9u, 1u}) {
    EXPECT_TRUE(window.take(number)) << number;
    EXPECT_FALSE(window.take(number)) << number;
  }
  EXPECT_EQ(window.next(), 10u);
  EXPECT_FALSE(window.take(UINT32_MAX)) << "the next number would be 0 again";
}

TEST(ReplayWindow, a_frame_is_given_up_for_later_gaps_but_not_for_later_frames) {
  ReplayWindow window;
  for (std::uint32_t number = 2; number < 100'000; ++number) ASSERT_TRUE(window.take(number));
  EXPECT_TRUE(window.take(1));
  EXPECT_TRUE(window.take(1'000'000'000));
  EXPECT_FALSE(window.take(0));
  EXPECT_TRUE(window.take(1'000'000'000 - ReplayWindow::kGapsMax));
}

}  // namespace
}  // namespace hearsay::trust
