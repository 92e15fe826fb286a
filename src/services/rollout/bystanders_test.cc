#include "services/rollout/bystanders.h"

#include "services/rollout/plan.h"
#include "support/component_fixture.h"

namespace hearsay::services::rollout::test {

// This node has a sync, and n2 has none.
class RolloutBystanders : public tests::ComponentFixture {
 protected:
  using State = Bystander::State;

  RolloutBystanders() {
    facts.members["self"] = {.presence = Presence::up, .report = {.prefix = "web/"}, .is_reporting = true};
  }
  State state_after(Duration time) {
    steady += time;
    find_bystanders(context(), former, facts);
    return facts.bystanders.at("n2").state;
  }

  FormerParticipants former;
  Facts facts{.prefix = "web/", .present = {"new", "2"}, .good = {"old", "1"}};
};

TEST_F(RolloutBystanders, a_plan_names_members_that_have_had_time_to_report) {
  add(2);
  find_bystanders(context(), former, facts);
  EXPECT_TRUE(make_plan(facts).bystanders.empty());
  EXPECT_EQ(state_after(kReportWait), State::steady);
  facts.present.plan = make_plan(facts);
  EXPECT_EQ(facts.present.plan->bystanders, (std::map<std::string, std::uint64_t>{{"n2", 1}}));
  add(3);
  facts.may_predate_start = true;
  state_after(kReportWait);
  EXPECT_FALSE(facts.bystanders.contains("n3")) << "it may have come only after all had been away";
}

TEST_F(RolloutBystanders, one_that_is_met_again_counts_only_when_its_keys_have_had_time_to_arrive) {
  facts.present.plan = Plan{.version = "new", .stages = "1", .order = {"self"}, .bystanders = {{"n2", 1}}};
  facts.has_saved_list = true;
  table->arrival().missed = 1;
  EXPECT_EQ(state_after({}), State::awaited);
  table->arrival().missed = 0;
  EXPECT_EQ(state_after({}), State::gone) << "a peer has said so";
  facts.has_saved_list = false;
  EXPECT_EQ(state_after({}), State::down) << "a new machine cannot tell";
  add(2);
  EXPECT_EQ(state_after({}), State::awaited);
  EXPECT_EQ(state_after(kRecordsWait), State::steady);
  submit(table::DeadClaim{"n2", Incarnation{1}, "n3"});
  EXPECT_EQ(state_after({}), State::down);
  submit(alive("n2", 17, 2));
  EXPECT_EQ(state_after(kRecordsWait), State::awaited);
  EXPECT_EQ(state_after(kReportWait), State::restarted);
  EXPECT_EQ(plan_with_ends(facts, {}).bystanders.at("n2"), 1u);
  EXPECT_EQ(make_plan(facts).bystanders.at("n2"), 17u);
}

}  // namespace hearsay::services::rollout::test
