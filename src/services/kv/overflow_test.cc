#include "services/kv/overflow.h"

#include <gtest/gtest.h>

namespace hearsay::services::kv {
namespace {

TEST(KvOverflow, lasts_until_every_refused_write_has_come) {
  Overflow overflow;
  Known known;
  overflow.on_refused({10, "a", 1}, 0);
  overflow.on_refused({20, "b", 1}, 0);
  known.add(known.writer("b", 1), 20, 0);
  overflow.on_equal(known, 0, false);
  EXPECT_TRUE(overflow.lasts());
  known.add(known.writer("a", 1), 10, 0);
  overflow.on_equal(known, 0, false);
  EXPECT_FALSE(overflow.lasts());
}

TEST(KvOverflow, one_write_does_not_end_it_if_others_are_missing_that_it_cannot_name) {
  Overflow overflow;
  Known known;
  overflow.begin(0);
  overflow.on_refused({10, "a", 1}, 0);
  known.add(known.writer("a", 1), 10, 0);
  overflow.on_equal(known, 0, false);
  EXPECT_TRUE(overflow.lasts());
}

TEST(KvOverflow, ends_after_ten_minutes_without_an_offer_unless_a_member_is_away) {
  Overflow overflow;
  overflow.on_refused({10, "a", 1}, 0);
  overflow.on_equal(Known(), 600'000, true);
  EXPECT_TRUE(overflow.lasts());
  overflow.on_equal(Known(), 600'000, false);
  EXPECT_FALSE(overflow.lasts());
}

}  // namespace
}  // namespace hearsay::services::kv
