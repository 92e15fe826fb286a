#include "services/kv/clock.h"

#include <gtest/gtest.h>

namespace hearsay::services::kv {
namespace {

using std::chrono::hours;
using std::chrono::seconds;

class KvClock : public testing::Test {
 protected:
  Now at(Duration since, Duration set = {}) const {
    return {Time(hours(1) + since), WallTime(hours(500'000) + since + set)};
  }
  static std::uint64_t ms(const Now& now) {
    return static_cast<std::uint64_t>(now.wall.time_since_epoch() / std::chrono::milliseconds(1));
  }
  // Compares with members whose clocks are right.
  void compare(const Now& now, Duration since) {
    for (std::uint64_t member = 1; member <= 3; ++member) clock.compare(member, ms(at(since)), now);
  }
  Clock clock;
};

TEST_F(KvClock, goes_by_most_others_when_it_is_wrong) {
  EXPECT_EQ(clock.now_ms(at({}, hours(30))), ms(at({}, hours(30)))) << "nobody else is known";
  compare(at({}, hours(30)), {});
  EXPECT_EQ(clock.now_ms(at(seconds(5), hours(30))), ms(at(seconds(5))));
  EXPECT_EQ(clock.wrong_by_ms(), -30 * 3'600'000);
}

TEST_F(KvClock, that_is_set_wrong_while_it_runs_changes_nothing) {
  compare(at({}), {});
  EXPECT_EQ(clock.now_ms(at(seconds(5), hours(30))), ms(at(seconds(5)))) << "before anybody was asked";
  clock.compare(1, ms(at(seconds(6))), at(seconds(6), hours(30)));
  EXPECT_EQ(clock.now_ms(at(seconds(7), hours(30))), ms(at(seconds(7)))) << "one was asked, and the others go on";
  EXPECT_EQ(clock.now_ms(at(seconds(9), hours(30))), ms(at(seconds(9))));
}

TEST_F(KvClock, gives_later_times_than_all_that_it_has_seen) {
  const std::uint64_t first = clock.tick(at({}));
  EXPECT_GT(clock.tick(at({})), first);
  clock.witness(first + 1000);
  EXPECT_GT(clock.tick(at({})), first + 1000);
}

}  // namespace
}  // namespace hearsay::services::kv
