#include "services/rollout/suspect_groups.h"

#include "services/rollout/fleet_test.h"
#include "services/rollout/orders.h"
#include "services/rollout/plan.h"

namespace hearsay::services::rollout::test {

class RolloutSuspectGroups : public RolloutFleet {
 protected:
  void begin_in_group(const std::string& name, const std::string& group, Phase phase) {
    facts.members.at(name).report.groups = group_ids("new", {group});
    facts.members.at(name).report.tried = "new";
    set(name, phase);
  }
  void carry_change_of(const std::string& version) {
    facts.suspect_groups = group_ids(version, {"db"});
    facts.members.at("a").report.all_groups = {"db", "web"};
    facts.members.at("a").report.all_groups_of = "new";
    set("abcdef", Phase::passed);
  }
};

TEST_F(RolloutSuspectGroups, a_halt_names_the_groups_that_had_a_turn_and_an_abort_names_all) {
  begin_in_group("a", "proven", Phase::passed);
  facts.members.at("b").report.groups = group_ids("new", {"web"});
  facts.members.at("f").report.groups = group_ids("new", {"untried"});
  const auto aborted = run_after({"web/", ControlRollout::Action::abort}, facts, verdict()).value();
  EXPECT_EQ(aborted.halt.value().suspect_groups, group_ids("new", {"proven", "untried", "web"}));
  begin_in_group("c", "db", Phase::failed);
  EXPECT_EQ(verdict().failure.suspect_groups, group_ids("new", {"db", "web"}));
}

TEST_F(RolloutSuspectGroups, a_version_with_such_a_change_is_blocked_until_a_new_machine_has_passed) {
  const Participant idle = facts.members.at("a");
  carry_change_of("halted");
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::too_few_members);
  EXPECT_NE(verdict().due, Verdict::Due::good);
  facts.members["g"] = idle;
  facts.present.plan = revise_plan(facts);
  EXPECT_TRUE(verdict().may_begin.contains("g"));
  begin_in_group("g", "db", Phase::passed);
  EXPECT_EQ(verdict().due, Verdict::Due::good);
}

TEST_F(RolloutSuspectGroups, an_operator_can_let_it_pass) {
  carry_change_of("halted");
  facts.present.orders.is_at_once = true;
  EXPECT_EQ(verdict().due, Verdict::Due::good);
}

TEST_F(RolloutSuspectGroups, a_version_that_was_resumed_does_not_wait_for_its_own_changes) {
  carry_change_of("new");
  EXPECT_EQ(verdict().due, Verdict::Due::good);
}

}  // namespace hearsay::services::rollout::test
