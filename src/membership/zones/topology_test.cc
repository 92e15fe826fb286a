#include "membership/zones/topology.h"

#include "support/component_fixture.h"

namespace hearsay::zones {
namespace {

// This node is the only member of the zone "home", and so its gateway.
class TopologyTest : public tests::ComponentFixture, Repairer {
 protected:
  TopologyTest() {
    config.zone = "home";
    rebuild();
    table->set_zone(table->self(), config.zone, true, {});
  }
  void add_far(std::uint8_t last) {
    const component::Outcome joined = add(last);
    table->set_zone(joined.member, "far", true, {});
    show(joined);
  }
  void show(const component::Outcome& outcome) {
    auto now_context = context();
    topology.on_outcome(now_context, outcome);
    topology.maybe_review(now_context);
  }

  Topology topology{base::Rng(1), *this};

 private:
  void exchange_tables(component::Context&, MemberId) override {}
  void compare_services(component::Context&, MemberId) override {}
  void on_zone_changed(component::Context&) override {}
};

TEST_F(TopologyTest, a_zone_stays_cut_off_when_its_last_member_is_replaced_between_two_reviews) {
  add_far(2);
  pass(topology, 2 * config.zones.timeout);
  ASSERT_TRUE(table->is_unreachable(id("n2")));
  show(submit(table::DeadClaim{"n2", Incarnation{1}, "n2"}));
  show(submit(table::ForgetClaim{"n2"}));
  ASSERT_FALSE(table->zones().has("far"));
  add_far(3);
  EXPECT_TRUE(table->is_unreachable(id("n3")));
}

}  // namespace
}  // namespace hearsay::zones
