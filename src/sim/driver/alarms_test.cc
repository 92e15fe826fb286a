#include "sim/driver/alarms.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/rng.h"

namespace hearsay::sim {
namespace {

TEST(Alarms, know_the_first_of_all_whatever_changes) {
  base::Rng rng(1);
  Alarms alarms;
  std::vector<Time> expected;
  EXPECT_EQ(alarms.earliest(), kNever);
  for (int step = 0; step < 20'000; ++step) {
    if (expected.size() < 100 && rng.chance(0.01)) {
      alarms.add();
      expected.push_back(kNever);
    }
    if (expected.empty()) continue;
    const std::size_t node = rng.bounded(expected.size());
    const Time at = rng.chance(0.2) ? kNever : Time(Duration(rng.bounded(1000)));
    alarms.set(node, at);
    expected[node] = at;
    const auto first = std::ranges::min_element(expected);
    ASSERT_EQ(alarms.earliest(), *first);
    if (*first == kNever) continue;
    ASSERT_EQ(alarms.first(), static_cast<std::size_t>(first - expected.begin()));
  }
  EXPECT_EQ(expected.size(), 100u);
}

}  // namespace
}  // namespace hearsay::sim
