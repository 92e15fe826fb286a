#include "services/events/throttle.h"

#include "support/component_fixture.h"
#include "wire/serf.h"

namespace hearsay::services {
namespace {

class EventThrottleTest : public tests::ComponentFixture {
 protected:
  void add_far_member(const std::string& run) {
    config.zone = "a";
    rebuild();
    const Bytes meta = wire::encode_tags({{kZoneTag, "b"}, {kGatewayTag, "yes"}, {kRunTag, run}});
    table::AliveClaim far = alive("far", 1, 2);
    far.meta = meta;
    table::Claim claim{far, {}, table::Claim::Kind::news};
    ASSERT_TRUE(component::apply_in_zones(*table, now(), claim).accepted());
  }
  std::size_t bytes_accepted_in_20_seconds(std::size_t each) {
    std::size_t bytes = 0;
    for (int step = 0; step < 200; ++step, steady += std::chrono::milliseconds(100)) {
      if (throttle.reserve(context(), each)) bytes += each;
    }
    return bytes;
  }

  EventThrottle throttle;
};

TEST_F(EventThrottleTest, large_events_stay_in_the_lists_of_an_old_zone_and_hold_up_no_small_ones) {
  add_far_member("1234");
  EXPECT_LE(bytes_accepted_in_20_seconds(60'000), kEventsBytesMax);
  EXPECT_EQ(throttle.reserve(context(), 20), steady);
}

TEST_F(EventThrottleTest, an_upgraded_zone_needs_no_such_care) {
  add_far_member(component::make_run(1, now().wall));
  EXPECT_GT(bytes_accepted_in_20_seconds(60'000), 8 * kEventsBytesMax);
}

}  // namespace
}  // namespace hearsay::services
