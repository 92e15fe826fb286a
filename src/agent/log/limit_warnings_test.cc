#include "agent/log/limit_warnings.h"

#include <gmock/gmock.h>

namespace hearsay::agent {
namespace {

TEST(LimitWarnings, come_once_each_time_a_table_fills_up) {
  LimitWarnings warnings;
  const auto at = [&](std::uint64_t used) {
    return warnings.look_at(std::vector<LimitUse>{{"tokens", used, 500}});
  };
  EXPECT_THAT(at(399), testing::IsEmpty());
  EXPECT_THAT(at(400), testing::ElementsAre(testing::StartsWith("the limit tokens is near: 400 of 500 are used")));
  for (const std::uint64_t used : {500u, 360u, 400u, 300u}) EXPECT_THAT(at(used), testing::IsEmpty());
  EXPECT_THAT(at(450), testing::SizeIs(1));
}

}  // namespace
}  // namespace hearsay::agent
