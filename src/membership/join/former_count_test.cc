// Services wait while the table says that members from before the restart are still missed.
#include "membership/join/former.h"
#include "support/component_fixture.h"

namespace hearsay::join {
namespace {

using FormerCount = tests::ComponentFixture;

TEST_F(FormerCount, falls_at_once_when_a_peer_knows_better) {
  const std::vector<FormerMember> known{{"n2", parse_address("10.0.0.2", 7946).value()},
                                        {"n3", parse_address("10.0.0.3", 7946).value()}};
  Former former(known);
  former.start(context());
  EXPECT_EQ(table->arrival().missed, 2u);
  former.keep_only(context(), [](std::string_view name) { return name == "n2"; });
  EXPECT_EQ(table->arrival().missed, 1u);
  former.keep_only(context(), [](std::string_view) { return false; });
  EXPECT_EQ(table->arrival().missed, 0u);
}

}  // namespace
}  // namespace hearsay::join
