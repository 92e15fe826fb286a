#include "membership/heartbeat/catch_up.h"

#include <gtest/gtest.h>

namespace hearsay::heartbeat {
namespace {

TEST(CatchUpRule, a_backlog_is_more_than_one_exchange_and_a_quarter_of_the_cluster) {
  struct Row {
    const char* rule;
    Backlog backlog;  // members, stale, told at once
    bool far_behind;
  };
  const Row table[] = {
      {"nothing is old", {1000, 0, 45}, false},       {"a few members have crashed", {1000, 45, 45}, false},
      {"a rack has crashed", {1000, 200, 45}, false}, {"a quarter is old", {1000, 250, 45}, true},
      {"everything is old", {1000, 1000, 45}, true},  {"one exchange tells them all", {40, 40, 40}, false},
      {"nobody else is known", {0, 0, 0}, false},
  };
  for (const Row& row : table) EXPECT_EQ(is_far_behind(row.backlog), row.far_behind) << row.rule;
}

}  // namespace
}  // namespace hearsay::heartbeat
