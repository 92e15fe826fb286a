#include "membership/component/seen.h"

#include <gtest/gtest.h>

namespace hearsay::component {
namespace {

TEST(Seen, a_message_is_new_once) {
  Seen seen;
  EXPECT_TRUE(seen.is_new({5}, 1, {6}));
  EXPECT_FALSE(seen.is_new({5}, 1, {6}));
  EXPECT_TRUE(seen.is_new({5}, 2, {6})) << "another of the same time";
  EXPECT_TRUE(seen.is_new({5 + kSeenSlots}, 1, {6 + kSeenSlots})) << "the slot goes to the later time";
  EXPECT_FALSE(seen.is_new({5}, 3, {6 + kSeenSlots})) << "and never back";
}

TEST(Seen, what_is_older_than_the_ring_is_taken_for_seen) {
  Seen seen;
  EXPECT_FALSE(seen.is_new({9}, 1, {10 + kSeenSlots}));
  EXPECT_TRUE(seen.is_new({10}, 1, {10 + kSeenSlots}));
}

TEST(Seen, the_messages_of_one_time_are_bounded) {
  Seen seen;
  for (std::uint64_t i = 0; i < kSeenPerSlotMax; ++i) EXPECT_TRUE(seen.is_new({5}, i, {6}));
  EXPECT_FALSE(seen.is_new({5}, kSeenPerSlotMax, {6}));
}

}  // namespace
}  // namespace hearsay::component
