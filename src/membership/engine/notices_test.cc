#include "membership/engine/notices.h"

#include <gmock/gmock.h>

#include "support/component_fixture.h"

namespace hearsay::engine {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;

class NoticesTest : public tests::ComponentFixture {
 protected:
  NoticesTest() {
    add(2);
    const Address place = tests::ip(2);
    submit(table::AliveClaim{"dan", {1}, place.ip_view(), place.port, {}, tests::kSerfVersions});
    sent();
  }
  // Somebody suspects it, and it objects: what people hear beside that.
  std::vector<std::string> objects(std::string_view name, std::uint8_t last, std::uint32_t incarnation) {
    submit(table::SuspectClaim{name, {incarnation}, "n3"});
    const auto outcome = submit(alive(name, incarnation + 1, last));
    table::Claim claim{alive(name, incarnation + 1, last), {}};
    component::Outcome told = outcome;
    told.claim = &claim;
    auto now_context = context();
    notices_.on_outcome(now_context, told);
    auto lines = sent();
    std::erase_if(lines, [](const std::string& line) { return line.starts_with("notify refuted"); });
    return lines;
  }
  Notices notices_{1 << 20};
};

TEST_F(NoticesTest, two_machines_with_one_address_are_named_once) {
  EXPECT_THAT(objects("n2", 2, 1), testing::IsEmpty()) << "dan may have taken its place just now";
  steady += seconds(6);
  EXPECT_THAT(objects("n2", 2, 2),
              testing::ElementsAre(HasSubstr("n2 and dan are both at 10.0.0.2:7946, and both run")));
  EXPECT_THAT(objects("dan", 2, 1), testing::IsEmpty());
}

TEST_F(NoticesTest, a_member_that_objects_at_its_own_address_is_no_conflict) {
  add(3);
  steady += seconds(6);
  EXPECT_THAT(objects("n3", 3, 1), testing::IsEmpty());
  submit(table::DeadClaim{"dan", {1}, "n3"});
  EXPECT_THAT(objects("n2", 2, 1), testing::IsEmpty()) << "the other one has ended";
}

}  // namespace
}  // namespace hearsay::engine
