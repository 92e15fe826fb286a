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
    find();
    return facts.bystanders.at("n2").state;
  }
  void find() {
    find_bystanders(context(), former, [this](const std::string&) { return life; }, facts);
  }
  std::uint64_t run_in(std::uint64_t incarnation) const { return incarnation << 32 | life; }

  std::uint32_t life = 77;
  FormerParticipants former;
  Facts facts{.prefix = "web/", .present = {"new", "2"}, .good = {"old", "1"}};
};

TEST_F(RolloutBystanders, a_plan_names_members_whose_values_have_come_without_a_report) {
  add(2);
  life = 0;
  find();
  EXPECT_TRUE(make_plan(facts).bystanders.empty());
  life = 77;
  EXPECT_EQ(state_after({}), State::steady);
  facts.present.plan = make_plan(facts);
  EXPECT_EQ(facts.present.plan->bystanders, (std::map<std::string, std::uint64_t>{{"n2", run_in(1)}}));
  add(3);
  facts.may_predate_start = true;
  state_after(kReportWait);
  EXPECT_FALSE(facts.bystanders.contains("n3")) << "it may have come only after all had been away";
}

TEST_F(RolloutBystanders, one_that_is_met_again_counts_only_when_its_keys_have_had_time_to_arrive) {
  facts.present.plan = Plan{.version = "new", .stages = "1", .order = {"self"}, .bystanders = {{"n2", run_in(1)}}};
  table->arrival().missed = 1;
  EXPECT_EQ(state_after({}), State::awaited);
  table->arrival().missed = 0;
  EXPECT_EQ(state_after({}), State::down) << "it may have joined while this node was down";
  former.note_leave("n2");
  EXPECT_EQ(state_after({}), State::gone) << "a peer has said so";
  add(2);
  EXPECT_EQ(state_after({}), State::awaited);
  EXPECT_EQ(state_after(kRecordsWait), State::steady);
  submit(table::DeadClaim{"n2", Incarnation{1}, "n3"});
  EXPECT_EQ(state_after({}), State::down);
  submit(alive("n2", 17, 2));
  EXPECT_EQ(state_after(kRecordsWait), State::awaited);
  EXPECT_EQ(state_after(kReportWait), State::restarted);
  EXPECT_EQ(plan_with_ends(facts, {}).bystanders.at("n2"), run_in(1));
  EXPECT_EQ(make_plan(facts).bystanders.at("n2"), run_in(17));
}

TEST_F(RolloutBystanders, one_that_has_lost_its_disk_has_restarted_although_its_incarnation_is_the_same) {
  add(2);
  ASSERT_EQ(state_after(kReportWait), State::steady);
  facts.present.plan = make_plan(facts);
  life = 78;
  EXPECT_EQ(state_after({}), State::restarted);
}

TEST_F(RolloutBystanders, one_that_publishes_nothing_cannot_show_that_it_has_kept_running) {
  life = 0;
  add(2);
  state_after(kReportWait);
  facts.present.plan = make_plan(facts);
  EXPECT_EQ(state_after({}), State::restarted);
}

}  // namespace hearsay::services::rollout::test
