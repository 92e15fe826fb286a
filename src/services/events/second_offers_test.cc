#include "services/events/second_offers.h"

#include "support/component_fixture.h"
#include "wire/events.h"

namespace hearsay::services {
namespace {

using SecondOffersTest = tests::ComponentFixture;

TEST_F(SecondOffersTest, a_member_gets_them_once_it_is_known_to_run_hearsay) {
  const MemberId upgraded = add(2).member;
  const MemberId serf = add(3).member;
  SecondOffers offers;
  for (std::uint64_t time = 1; time <= 3; ++time) {
    Bytes offer;
    base::ByteWriter writer(offer);
    wire::encode(writer, wire::HearsayType::event_offer, wire::EventName{LamportTime{time}, time, 60'000});
    offers.add(context(), offer);
  }
  pass(offers, std::chrono::seconds(10));
  EXPECT_EQ(sent().size(), 0u);

  table->heard_extension(upgraded, true, true);
  table->heard_no_extension(serf);
  pass(offers, std::chrono::seconds(1));
  EXPECT_EQ(sent().size(), 3u);
  EXPECT_EQ(offers.next_deadline(), kNever);
}

}  // namespace
}  // namespace hearsay::services
