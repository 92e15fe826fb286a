// What members may do after they have been away, when others may have continued without them.
#include "services/rollout/first_version.h"
#include "services/rollout/fleet_test.h"
#include "services/rollout/orders.h"
#include "services/rollout/plan.h"

namespace hearsay::services::rollout::test {

using RolloutAfterRestart = RolloutFleet;

TEST_F(RolloutAfterRestart, a_version_from_before_a_restart_gets_no_plan_while_a_member_may_have_tried_it_alone) {
  facts.present.plan.reset();
  facts.awaits_reports = true;
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
  facts.awaits_reports = false;
  facts.unheard = {"g"};
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::member_silent);
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
  EXPECT_TRUE(run_after({"web/", ControlRollout::Action::skip, "g"}, facts, verdict()));
  facts.unheard.clear();
  EXPECT_EQ(verdict().due, Verdict::Due::plan);
}

TEST_F(RolloutAfterRestart, a_node_that_has_left_during_the_rollout_says_so_and_names_whom_it_waits_for) {
  facts.knows_fleet = false;
  facts.misses_members = facts.may_have_outdated_plan = true;
  EXPECT_NE(verdict().rollout.reason.find("rollout resume"), std::string::npos);
  set("bc", Presence::down);
  EXPECT_TRUE(verdict().rollout.reason.starts_with("this agent was away during the rollout"));
  const std::string advice = "; if this agent had left, and its cluster still runs, use `hearsay join`";
  EXPECT_TRUE(verdict().rollout.reason.ends_with("(b, c)" + advice));
  set("adef", Presence::departed);
  EXPECT_EQ(verdict().rollout.reason, "no member that takes part is up" + advice);
}

TEST_F(RolloutAfterRestart, an_agent_that_may_have_left_and_is_alone_advises_a_join) {
  facts.present.plan.reset();
  facts.unheard = {"x"};
  facts.is_alone = facts.may_predate_start = true;
  EXPECT_TRUE(verdict().rollout.reason.contains("`hearsay join`"));
  facts.has_saved_list = true;
  EXPECT_FALSE(verdict().rollout.reason.contains("`hearsay join`")) << "it has not left, and looks for the others";
}

TEST_F(RolloutAfterRestart, it_advises_a_skip_only_while_it_can_name_a_member) {
  facts.knows_fleet = false;
  facts.misses_members = true;
  EXPECT_EQ(verdict().rollout.reason, "since its start, this agent is still looking for members of its cluster");
  facts.missed = {"x"};
  EXPECT_NE(verdict().rollout.reason.find("(x); it may be cut off, so use `hearsay rollout skip`"),
            std::string::npos);
}

TEST_F(RolloutAfterRestart, a_failure_that_only_an_agent_without_the_permission_has_seen_is_shown_in_a_block) {
  facts.unconfirmed_failure = "x has seen it fail";
  EXPECT_EQ(allowed(), "a");
  set("abcd", Presence::down);
  EXPECT_TRUE(verdict().rollout.reason.ends_with("; x has seen it fail, so consider `hearsay rollout abort`"));
}

TEST_F(RolloutAfterRestart, an_agent_without_a_sync_can_be_the_last_witness_of_a_failure) {
  facts.members.at("a") = {};
  Report& doubts = facts.bystander_doubts["x"];
  doubts = {.lost = "a", .failure = "a: it does not start", .lost_in = "another trial"};
  EXPECT_NE(verdict().due, Verdict::Due::halt);
  doubts.lost_in = facts.present.trial();
  doubts.failed_in_stage = 2;
  EXPECT_EQ(verdict().failure.stage, 2u) << "the plan has it in the first";
  ASSERT_EQ(verdict().due, Verdict::Due::halt);
  EXPECT_EQ(verdict().failure.member, "a");
  facts.present.orders.skipped = {"a"};
  EXPECT_NE(verdict().due, Verdict::Due::halt);
}

TEST_F(RolloutAfterRestart, a_member_that_has_shut_down_and_returned_gives_no_side_of_a_partition_the_first_stage) {
  facts.present.plan->started["a"] = 7;
  facts.members.at("a").report.started = 7;
  facts.members.erase("f");
  facts.present.plan->order.pop_back();
  facts.sees_writer = false;
  set("de", Presence::unsure, 5s);
  EXPECT_EQ(allowed(), "a");
  facts.members.at("a").report.started = 8;
  EXPECT_EQ(allowed(), "") << "while it was down, d and e were half, and had the writer";
  facts.present.plan = revise_plan(facts);
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::too_few_members);
  set("d", Presence::up);
  EXPECT_EQ(allowed(), "a");
}

TEST_F(RolloutAfterRestart, new_machines_do_not_vouch_for_the_time_in_which_others_were_shut_down) {
  facts.present.plan->added = {"e", "f"};
  set("d", Presence::unsure);
  EXPECT_EQ(allowed(), "a");
  facts.present.plan->returned = {"a", "b", "c"};
  EXPECT_EQ(allowed(), "") << "d may have continued alone";
  set("d", Presence::up);
  EXPECT_EQ(allowed(), "a");
}

TEST_F(RolloutAfterRestart, after_a_restart_of_all_the_first_stage_waits_a_while_for_the_last_one_to_confirm_it) {
  facts.present.plan->returned = {"a", "b", "c", "d", "e", "f"};
  Participant& last = facts.members.at("f");
  last.report.resumed_from = 1;
  set("a", Phase::announced);
  confirm("abcde");
  EXPECT_FALSE(verdict().is_confirmed);
  last.reporting_for = kReportWait;
  EXPECT_TRUE(verdict().is_confirmed);
}

TEST_F(RolloutAfterRestart, a_version_is_not_the_first_while_a_member_from_before_a_restart_is_missing) {
  facts.good = {};
  facts.present = first_run_of("new");
  facts.members = {{"a", {.presence = Presence::up, .report = {.prefix = "web/", .format = kReportFormat}}}};
  facts.former = {"b"};
  EXPECT_TRUE(is_present_first(facts)) << "in a new cluster, the report of b is on its way";
  facts.has_whole_saved_list = true;
  EXPECT_FALSE(is_present_first(facts));
  facts.members["a"].report = {.trial = facts.present.trial(), .tried = "new", .is_new = true};
  EXPECT_TRUE(is_present_first(facts)) << "it had begun as the first before the restart";
}

TEST_F(RolloutAfterRestart, members_that_were_all_away_wait_for_the_excluded_ones_that_had_kept_running) {
  facts.members.at("f").report.excluded = "new";
  facts.members.at("f").report.started = 7;
  facts.present.plan = revise_plan(facts);
  facts.present.plan->returned = {"a", "b", "c", "d", "e"};
  EXPECT_EQ(allowed(), "a") << "it has been up all along";
  Participant excluded = facts.members.extract("f").mapped();
  facts.former = {"f"};
  EXPECT_EQ(allowed(), "");
  EXPECT_NE(verdict().rollout.reason.find(": f; they may have continued"), std::string::npos);
  EXPECT_EQ(with_member_rows(facts, verdict()).members.back().name, "f");
  facts.former.clear();
  excluded.report.started = 8;
  excluded.report.resumed_from = 7;
  facts.members["f"] = excluded;
  set("a", Phase::announced);
  confirm("abcde");
  EXPECT_FALSE(verdict().is_confirmed) << "it may know of a new machine that has died of the version";
  confirm("f");
  EXPECT_TRUE(verdict().is_confirmed);
}

TEST_F(RolloutAfterRestart, members_that_were_all_away_wait_for_agents_without_a_sync_that_may_have_kept_running) {
  using State = Bystander::State;
  Plan& plan = facts.present.plan.value();
  plan.bystanders = {{"w", 1}, {"x", 1}, {"y", 1}, {"z", 1}};
  facts.bystanders = {
      {"w", {State::restarted}}, {"x", {State::restarted}}, {"y", {State::down}}, {"z", {State::gone}}};
  plan.returned = {"a", "b", "c", "d", "e"};
  EXPECT_EQ(allowed(), "a") << "f has been up all along";
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
  plan.returned.insert("f");
  EXPECT_EQ(allowed(), "");
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::too_few_members);
  EXPECT_EQ(with_member_rows(facts, verdict()).members.back().name, "y");
  EXPECT_FALSE(revise_plan(facts).bystanders.contains("z"));
  facts.bystanders["w"].state = facts.bystanders["x"].state = State::steady;
  EXPECT_EQ(allowed(), "a");

  facts.bystanders["x"].state = State::restarted;
  facts.bystanders["y"].state = State::awaited;
  EXPECT_EQ(allowed(), "");
  EXPECT_EQ(verdict().rollout.state, Rollout::State::running);
  facts.present = run_after({"web/", ControlRollout::Action::skip, "y"}, facts, verdict()).value();
  EXPECT_EQ(allowed(), "a");
}

TEST_F(RolloutAfterRestart, a_member_that_had_no_place_while_it_restarted_has_not_been_there_all_along) {
  Plan& plan = facts.present.plan.value();
  plan.order.pop_back();
  plan.absent = {"f"};
  plan.returned = {"a", "b", "c", "d", "e"};
  plan.bystanders = {{"y", 1}};
  facts.bystanders = {{"y", {Bystander::State::down}}};
  EXPECT_EQ(allowed(), "a") << "f may only have been cut off";
  facts.members.at("f").is_younger_than_version = true;
  EXPECT_EQ(allowed(), "");
  facts.present.plan = revise_plan(facts);
  EXPECT_EQ(facts.present.plan->order.back(), "f");
  EXPECT_EQ(allowed(), "");
}

TEST_F(RolloutAfterRestart, members_that_return_behind_a_partition_make_no_majority_there) {
  facts.present.plan->order = {"a", "b", "c"};
  finish("abc");
  set("ab", Presence::down);
  EXPECT_EQ(allowed(), "");
  EXPECT_EQ(verdict().rollout.reason,
            "late members catch up; it needs 2 of 3 members that were there during the stages, but these are down, "
            "cut off or without a sync: a, b");

  // The returning members have no reports of the two, so they must ask the third.
  facts.members.erase("a");
  facts.members.erase("b");
  facts.members.at("d").report.trial = facts.good.trial();
  set("d", Phase::announced);
  confirm("def");
  EXPECT_FALSE(verdict().is_confirmed);
  confirm("c");
  EXPECT_TRUE(verdict().is_confirmed);
}

TEST_F(RolloutAfterRestart, only_a_majority_that_has_not_restarted_shows_that_the_first_member_has_not_begun) {
  set("a", Presence::down, 30s);
  for (const char* name : {"d", "e", "f"}) facts.members.at(name).reporting_for = 1h;
  EXPECT_EQ(revise_plan(facts).order.front(), "a");
  facts.members.at("c").reporting_for = 1h;
  EXPECT_EQ(revise_plan(facts).order.front(), "b");
}

TEST_F(RolloutAfterRestart, nobody_begins_while_the_record_of_a_halt_may_be_on_its_way) {
  facts.awaits_records = true;
  EXPECT_EQ(allowed(), "");
  facts.awaits_records = false;
  EXPECT_EQ(allowed(), "a");
}

}  // namespace hearsay::services::rollout::test
