#include "services/rollout/bystanders.h"

#include "services/rollout/plan.h"
#include "support/component_fixture.h"

namespace hearsay::services::rollout::test {

// This node has a sync, and n2 has none.
class RolloutBystanders : public tests::ComponentFixture {
 protected:
  RolloutBystanders() {
    facts.members["self"] = {.presence = Presence::up, .report = {.prefix = "web/"}, .is_reporting = true};
  }
  Presence presence_after(Duration time) {
    steady += time;
    find_bystanders(context(), former, facts);
    return facts.bystanders.at("n2");
  }

  FormerParticipants former;
  Facts facts{.prefix = "web/", .present = {"new", "2"}, .good = {"old", "1"}};
};

TEST_F(RolloutBystanders, a_plan_names_a_few_members_that_have_had_time_to_report) {
  for (std::uint8_t last = 2; last <= 20; ++last) add(last);
  find_bystanders(context(), former, facts);
  EXPECT_EQ(make_plan(facts).bystanders.size(), 0u);
  steady += kReportWait;
  find_bystanders(context(), former, facts);
  EXPECT_EQ(make_plan(facts).bystanders.size(), 5u);
  EXPECT_FALSE(facts.bystanders.contains("self"));
}

TEST_F(RolloutBystanders, one_that_returns_counts_only_when_its_keys_have_had_time_to_arrive) {
  facts.present.plan = Plan{.version = "new", .stages = "1", .order = {"self"}, .bystanders = {"n2"}};
  facts.has_saved_list = true;
  table->arrival().missed = 1;
  EXPECT_EQ(presence_after({}), Presence::unsure);
  table->arrival().missed = 0;
  EXPECT_EQ(presence_after({}), Presence::departed) << "a peer has said that it is gone";
  facts.has_saved_list = false;
  EXPECT_EQ(presence_after({}), Presence::down) << "a new machine cannot tell";
  add(2);
  EXPECT_EQ(presence_after({}), Presence::unsure);
  EXPECT_EQ(presence_after(kReportWait), Presence::up);
  submit(table::DeadClaim{"n2", Incarnation{1}, "n3"});
  EXPECT_EQ(presence_after({}), Presence::down);
}

}  // namespace hearsay::services::rollout::test
