#include "services/comparing.h"

#include <gtest/gtest.h>

namespace hearsay::services {
namespace {

using std::chrono::seconds;

TEST(ComparePauses, grow_while_nothing_changes_and_are_short_again_when_something_does) {
  ComparePauses pauses;
  std::vector<Duration> seen;
  for (int i = 0; i < 12; ++i) seen.push_back(pauses.next(seconds(1), 7));
  const std::vector<Duration> expected{seconds(1), seconds(1), seconds(1), seconds(1),  seconds(1),  seconds(1),
                                       seconds(2), seconds(4), seconds(8), seconds(16), seconds(16), seconds(16)};
  EXPECT_EQ(seen, expected);
  EXPECT_EQ(pauses.next(seconds(1), 8), seconds(1));
  for (int i = 0; i < 12; ++i) pauses.next(seconds(1), 8);
  pauses.start_again();
  EXPECT_EQ(pauses.next(seconds(1), 8), seconds(1));
}

TEST(ChangedKeys, names_as_many_as_fit_into_a_notice) {
  ChangedKeys keys;
  for (std::size_t i = 0; i < kChangedKeysMax; ++i) EXPECT_TRUE(keys.add(std::to_string(i)));
  EXPECT_FALSE(keys.add("one more"));
  EXPECT_TRUE(keys.add("0")) << "it is named already";
  EXPECT_EQ(keys.take().size(), kChangedKeysMax);
  EXPECT_TRUE(keys.take().empty());
}

}  // namespace
}  // namespace hearsay::services
