#include "membership/swim/introductions.h"

#include <gmock/gmock.h>

#include "support/component_fixture.h"

namespace hearsay::swim {
namespace {

using std::chrono::seconds;

class IntroductionsTest : public tests::ComponentFixture {
 protected:
  std::vector<std::string> sent_at_shutdown() {
    auto now_context = context();
    introduce_newcomers(now_context);
    return sent();
  }
};

TEST_F(IntroductionsTest, running_members_hear_of_a_newcomer_for_a_few_seconds) {
  add(2);
  add(3);
  submit(table::DeadClaim{"n3", {1}, "n2"});
  steady += seconds(1);
  add(4);
  EXPECT_THAT(sent_at_shutdown(), testing::ElementsAre("10.0.0.2:7946 alive n4 inc=1 at=10.0.0.4:7946 crc"));
  steady += seconds(5);
  EXPECT_THAT(sent_at_shutdown(), testing::IsEmpty());
}

TEST_F(IntroductionsTest, a_mass_join_does_not_make_a_flood) {
  steady += seconds(1);
  for (std::uint8_t last = 2; last < 100; ++last) add(last);
  EXPECT_THAT(sent_at_shutdown(), testing::SizeIs(testing::AllOf(testing::Gt(0u), testing::Le(18u))));
}

}  // namespace
}  // namespace hearsay::swim
