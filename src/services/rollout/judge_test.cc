#include "services/rollout/first_version.h"
#include "services/rollout/fleet_test.h"
#include "services/rollout/orders.h"
#include "services/rollout/plan.h"
#include "services/rollout/stages.h"

namespace hearsay::services::rollout::test {

using RolloutJudge = RolloutFleet;

TEST(RolloutStages, they_count_all_members_so_far) {
  EXPECT_EQ(stage_ends("1,10%,50%", 200), (std::vector<std::size_t>{1, 20, 100, 200}));
  EXPECT_EQ(stage_ends("1,10%,50%,7", 3), (std::vector<std::size_t>{1, 2, 3}));
  EXPECT_EQ(normal_stages(" 1, 10 %,100%"), "1,10%");
  for (const char* text : {"", "0", "1,", "1,1", "1 0", "-1", "101%", "100%,5", "0.5%", "1;2", "99999999999"})
    EXPECT_FALSE(parse_stages(text)) << text;
}

TEST_F(RolloutJudge, a_stage_waits_for_all_of_the_one_before) {
  EXPECT_EQ(allowed(), "a");
  set("ab", Phase::passed);
  EXPECT_EQ(allowed(), "abc");
  set("c", Phase::passed);
  EXPECT_EQ(allowed(), "abcdef");
  set("def", Phase::passed);
  EXPECT_EQ(verdict().due, Verdict::Due::good);
  set("a", Phase::failed);
  EXPECT_EQ(allowed(), "");
}

TEST_F(RolloutJudge, the_first_stage_waits_until_most_members_have_confirmed_it) {
  set("a", Phase::announced);
  confirm("abc");
  EXPECT_FALSE(verdict().is_confirmed);
  confirm("d");
  EXPECT_TRUE(verdict().is_confirmed);
}

TEST_F(RolloutJudge, members_that_are_too_busy_to_confirm_a_turn_are_named_and_block_nothing) {
  set("a", Phase::announced, 1min);
  confirm("abc");
  for (const char* name : {"d", "e", "f"}) facts.members.at(name).report.has.clear();
  EXPECT_EQ(verdict().rollout.state, Rollout::State::running);
  EXPECT_TRUE(verdict().rollout.reason.ends_with(" are still running commands")) << verdict().rollout.reason;
  for (const char* name : {"d", "e", "f"}) facts.members.at(name).report.fallback.clear();
  EXPECT_FALSE(verdict().rollout.reason.contains("command")) << "they have never had a version";
}

TEST_F(RolloutJudge, a_member_of_the_second_stage_waits_until_the_first_has_heard_of_its_turn) {
  set("a", Phase::passed);
  set("b", Phase::announced);
  facts.members.at(verdict().witness).report.confirms = verdict().announcements;
  set("c", Phase::announced);
  EXPECT_EQ(verdict().witness, "a");
  EXPECT_EQ(verdict().unheard, std::set<std::string>{"c"});
}

TEST_F(RolloutJudge, a_node_that_misses_most_members_takes_no_version_for_the_first) {
  facts = {.prefix = "web/", .present = {"new", "2"}};
  EXPECT_EQ(verdict().course, Verdict::Course::take_now);
  facts.knows_fleet = false;
  EXPECT_NE(verdict().course, Verdict::Course::take_now);
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::too_few_members);
}

TEST_F(RolloutJudge, a_failure_with_the_last_good_version_stays_in_sight_beside_a_newer_version) {
  Report& late = facts.members.at("f").report;
  late.trial = facts.good.trial();
  late.phase = Phase::failed;
  late.note = "web is critical";
  EXPECT_EQ(with_member_rows(facts, verdict()).members.back().note,
            "it has failed with the last good version: web is critical");
}

TEST_F(RolloutJudge, a_node_confirms_no_stage_while_a_member_outside_its_plan_has_announced_a_turn) {
  facts.present.plan->order.pop_back();
  set("a", Phase::announced);
  EXPECT_NE(verdict().stage_id, "");
  set("f", Phase::announced);
  EXPECT_EQ(verdict().stage_id, "");
}

TEST_F(RolloutJudge, a_node_confirms_no_stage_while_more_members_have_announced_a_turn_than_it_has_places) {
  set("b", Phase::announced);
  EXPECT_NE(verdict().stage_id, "");
  set("a", Phase::announced);
  EXPECT_EQ(verdict().stage_id, "");
}

TEST_F(RolloutJudge, a_late_member_waits_for_an_excluded_one_that_is_in_its_trial) {
  finish("abcd");
  Report& excluded = facts.members.at("f").report;
  excluded.excluded = facts.good.version;
  excluded.is_late = true;
  set("f", Phase::soaking);
  EXPECT_EQ(allowed(), "f");
  set("f", Phase::passed);
  EXPECT_EQ(allowed(), "e");
}

TEST_F(RolloutJudge, members_that_have_left_are_not_shown_as_silent_or_missing_even_without_their_reports) {
  for (const char* name : {"a", "b", "c", "d"}) facts.members.at(name) = {.end = OrderlyEnd{.has_left = true}};
  EXPECT_EQ(verdict().rollout.line(),
            "stage 1 of 3: a and 3 others have left or shut down; the others continue in a few seconds");
  EXPECT_EQ(allowed(), "");
}

TEST_F(RolloutJudge, the_only_witness_of_a_death_is_still_believed_when_it_has_shut_down) {
  facts.members.at("b").report.lost = "a";
  set("b", Presence::departed);
  set("a", Presence::down);
  EXPECT_NE(verdict().due, Verdict::Due::halt) << "the member's own report says that it has not begun";
  facts.members.at("a").report = {};
  EXPECT_EQ(verdict().failure.member, "a");
}

TEST_F(RolloutJudge, members_that_are_all_down_get_a_plan_unless_they_have_shut_down) {
  facts.present.plan.reset();
  set("abcdef", Presence::down, 2min);
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::too_few_members);
  EXPECT_EQ(verdict().due, Verdict::Due::plan);
  EXPECT_EQ(make_plan(facts).absent.size(), 6u);
  set("abcdef", Presence::departed, 2min);
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
}

TEST_F(RolloutJudge, a_member_that_has_begun_in_another_run_of_the_version_is_still_watched) {
  set("f", Phase::announced);
  facts.present.other_trials = {facts.present.trial()};
  facts.present.id = "3";
  EXPECT_EQ(allowed(), "");
  set("f", Presence::down);
  EXPECT_EQ(verdict().failure.member, "f");
}

TEST_F(RolloutJudge, another_run_of_the_same_write_keeps_the_order_of_the_turns) {
  const std::vector<std::string> usual = make_plan(facts).order;
  facts.present.other_order = {usual[4], "gone", usual[1]};
  EXPECT_EQ(make_plan(facts).order, (std::vector{usual[4], usual[1], usual[0], usual[2], usual[3], usual[5]}));
}

TEST_F(RolloutJudge, a_halt_is_shown_only_once_it_is_recorded_and_then_only_an_order_ends_it) {
  set("a", Phase::passed);
  for (const Presence presence : {Presence::down, Presence::removed}) {
    set("a", presence);
    EXPECT_EQ(verdict().due, Verdict::Due::halt);
    EXPECT_NE(verdict().rollout.state, Rollout::State::halted);
    EXPECT_EQ(allowed(), "");
  }
  facts.present.halt = verdict().failure;
  facts.members.erase("a");
  facts.present = run_after({"web/", ControlRollout::Action::skip, "b"}, facts, verdict()).value();
  EXPECT_EQ(verdict().rollout.state, Rollout::State::halted);
  facts.present = run_after({"web/", ControlRollout::Action::skip, "a"}, facts, verdict()).value();
  EXPECT_EQ(allowed().size(), 1u);
}

TEST_F(RolloutJudge, a_member_that_has_failed_keeps_its_stage_and_is_spared_once_it_is_skipped) {
  set("f", Phase::failed);
  facts.members.at("f").report.stage = 3;
  facts.present.halt = verdict().failure;
  EXPECT_EQ(with_member_rows(facts, verdict()).members.back().name, "f");
  facts.present = run_after({"web/", ControlRollout::Action::skip, "f"}, facts, verdict()).value();
  facts.present = run_after({"web/", ControlRollout::Action::resume}, facts, verdict()).value();
  finish("abcde");
  EXPECT_EQ(verdict().rollout.state, Rollout::State::done);
}

TEST_F(RolloutJudge, the_status_says_why_a_member_with_an_earlier_version_waits) {
  Report& report = facts.members.at("a").report;
  report.phase = Phase::applying;
  report.trial = report.tried = "earlier";
  EXPECT_EQ(with_member_rows(facts, verdict()).members.front().note, "it is still busy with another version");
  report.tried.clear();
  EXPECT_EQ(with_member_rows(facts, verdict()).members.front().note, "")
      << "release 0.4 does not say what it tries";
}

TEST_F(RolloutJudge, a_halt_lists_an_old_member_that_has_left_with_the_version) {
  facts.members["old"] = {.presence = Presence::departed, .report = {.prefix = "web/", .has = "new"}};
  facts.present.halt = End{.failure = "b is not healthy"};
  const Rollout::Member row = with_member_rows(facts, verdict()).members.back();
  EXPECT_EQ(row.name, "old");
  EXPECT_TRUE(row.has_tried);
}

TEST_F(RolloutJudge, the_status_names_a_leave_during_a_soak) {
  set("a", Phase::soaking);
  set("a", Presence::departed);
  EXPECT_TRUE(verdict().rollout.reason.starts_with("a has left or shut down;"));
}

TEST_F(RolloutJudge, a_member_that_had_its_turn_in_a_later_stage_is_waited_for_in_the_first_one) {
  set("a", Phase::passed);
  set("a", Presence::departed);
  facts.present.plan = revise_plan(facts);
  set("b", Presence::down, 1min);
  EXPECT_EQ(verdict().rollout.line(), "blocked in stage 1 of 3: b does not report");
}

TEST_F(RolloutJudge, the_wait_for_a_member_without_a_report_names_the_risk_of_a_skip) {
  set("a", Presence::down, 1min);
  facts.members.at("a").report = {};
  EXPECT_EQ(verdict().rollout.reason,
            "a does not report; the version may have failed on a before this agent started");
}

TEST_F(RolloutJudge, a_node_that_is_cut_off_halts_nothing) {
  set("a", Phase::soaking);
  set("abcde", Presence::down);
  facts.is_in_minority = true;
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::member_silent);
}

TEST_F(RolloutJudge, a_member_that_has_missed_a_death_waits_and_hears_of_it_from_those_that_saw_it) {
  facts.members.at("b") = {};
  EXPECT_EQ(allowed(), "");
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
  facts.members.at("c").report.lost = "b";
  EXPECT_EQ(verdict().failure.member, "b");
  EXPECT_EQ(verdict().lost, "") << "two members would tell each other for ever";
}

TEST_F(RolloutJudge, the_next_member_moves_up_only_by_a_revised_plan) {
  set("a", Phase::soaking);
  set("a", Presence::departed);
  EXPECT_EQ(verdict().due, Verdict::Due::nothing) << "it may only be restarting its agent";
  set("a", Presence::departed, kAbsentWait);
  EXPECT_EQ(verdict().due, Verdict::Due::plan);
  EXPECT_EQ(allowed(), "a");
  facts.present.plan = decode<Plan>(encode(revise_plan(facts)));
  EXPECT_EQ(allowed(), "b");
  set("a", Presence::down);
  EXPECT_EQ(verdict().due, Verdict::Due::nothing) << "this node has only missed the farewell";
}

TEST_F(RolloutJudge, a_member_that_may_have_applied_it_is_waited_for) {
  set("a", Phase::passed, 50s);
  set("b", Phase::passed, 30s);
  set("c", Presence::down, 45s);
  EXPECT_TRUE(revise_plan(facts).absent.contains("c")) << "the witness has heard no announcement";
  facts.members.at("a").report.resumed_from = 1;  // so it may have forgotten that
  EXPECT_EQ(verdict().rollout.line(), "blocked in stage 2 of 3: c does not report");
  set("c", Presence::down, 55s);
  EXPECT_TRUE(revise_plan(facts).absent.contains("c")) << "it was down before its turn";
}

TEST_F(RolloutJudge, a_silent_first_member_keeps_its_turn_while_another_one_has_seen_it_begin) {
  for (auto& [name, member] : facts.members) member.reporting_for = 1h;
  set("a", Presence::down, 30s);
  EXPECT_TRUE(revise_plan(facts).absent.contains("a"));
  facts.members.at("f").report.begun_trial = facts.present.trial();
  EXPECT_FALSE(revise_plan(facts).absent.contains("a"));
}

TEST_F(RolloutJudge, a_silent_member_of_a_later_stage_keeps_its_turn_while_the_witness_has_seen_it_begin) {
  set("a", Phase::passed, 50s);
  set("c", Phase::applying);
  const std::vector<std::string> witnessed = verdict().witnessed;
  set("c", Phase::waiting);  // this node has missed that report
  set("c", Presence::down, 45s);
  EXPECT_TRUE(revise_plan(facts).absent.contains("c"));
  facts.members.at("a").report.begun_trial = facts.present.trial();
  facts.members.at("a").report.witnessed = witnessed;
  EXPECT_FALSE(revise_plan(facts).absent.contains("c"));
}

TEST_F(RolloutJudge, it_needs_half_of_those_that_have_not_ended_in_order) {
  set("a", Phase::passed);
  set("def", Presence::down);
  EXPECT_EQ(allowed(), "abc");
  facts.sees_writer = false;
  EXPECT_EQ(allowed(), "") << "the other half continues";
  facts.sees_writer = true;
  set("c", Presence::down);
  EXPECT_EQ(verdict().rollout.line(),
            "blocked in stage 2 of 3: it needs 3 of 6 members, but these are down, cut off or without a sync: c, "
            "d, e, f");
  set("bcdef", Presence::departed);
  facts.present.plan = revise_plan(facts);
  EXPECT_EQ(verdict().due, Verdict::Due::good);
}

TEST_F(RolloutJudge, replaced_members_leave_the_plan_only_on_the_side_that_runs_the_version) {
  set("ef", Presence::down);
  facts.members.at("f").is_replaced = true;
  facts.present.plan = revise_plan(facts);
  EXPECT_EQ(verdict().queue.counted.size(), 6u);
  set("a", Phase::soaking);
  facts.present.plan = revise_plan(facts);
  EXPECT_EQ(verdict().queue.counted.size(), 5u);
  facts.members.at("f").is_replaced = false;
  EXPECT_EQ(revise_plan(facts).absent, std::set<std::string>{"e"}) << "a node that has missed it must not undo it";
}

TEST_F(RolloutJudge, the_last_stage_has_a_witness_if_it_is_small_or_the_last_only_because_members_are_absent) {
  facts.present.plan = Plan{"new", "1,3", {"a", "b", "c"}};
  set("a", Phase::passed);
  EXPECT_EQ(verdict().witness, "a");
  facts.present.plan->stages = "1,34";
  for (int number = 0; number < 31; ++number) {
    const std::string name = "n" + std::to_string(number);
    facts.members[name] = facts.member("b");
    facts.present.plan->order.push_back(name);
  }
  EXPECT_EQ(verdict().witness, "");
  facts.present.plan->absent = {"d"};
  EXPECT_EQ(verdict().witness, "a");
}

TEST_F(RolloutJudge, a_halt_names_its_stage_even_if_the_others_have_gone_back_before_it_is_recorded) {
  for (const char* name : {"a", "b", "c"}) facts.members.at(name).report.tried = "new";
  set("e", Phase::applying);
  set("e", Presence::down);
  EXPECT_EQ(verdict().failure.stage, 3u);
}

TEST_F(RolloutJudge, the_member_that_has_replaced_the_first_one_fails_in_the_first_stage_even_if_that_one_is_back) {
  Report& returned = facts.members.at("a").report;
  returned.tried = "new";
  returned.interruptions = 1;
  set("b", Phase::failed);
  facts.members.at("b").report.tried = "new";
  facts.present.halt = verdict().failure;
  EXPECT_EQ(verdict().rollout.stage, 1u);
  EXPECT_EQ(with_member_rows(facts, verdict()).members.at(1).stage, 1u);
}

TEST_F(RolloutJudge, a_halt_does_not_show_a_member_of_the_first_stage_that_has_returned_in_a_later_one) {
  facts.present.plan->order = {"b", "c", "d", "e", "f", "a"};
  facts.present.plan->interrupted = {"a"};
  facts.members.at("a").report.tried = facts.members.at("b").report.tried = "new";
  set("b", Phase::failed);
  facts.present.halt = verdict().failure;
  const std::vector<Rollout::Member> rows = with_member_rows(facts, verdict()).members;
  EXPECT_EQ(rows.at(1).name, "c");
  EXPECT_EQ(rows.back().stage, 0u);
  EXPECT_TRUE(rows.back().note.starts_with("it had left or shut down during its turn"));
}

TEST_F(RolloutJudge, a_member_that_a_tag_excludes_is_not_shown_as_a_stage_or_as_late) {
  facts.members.at("a").report.excluded = "new";
  EXPECT_EQ(verdict().rollout.reason, "its --tag excludes a, so the next member takes that place");
  finish("bcdef");
  EXPECT_TRUE(verdict().rollout.reason.starts_with("members that --tag excludes catch up"));
}

TEST_F(RolloutJudge, an_old_release_that_names_the_trial_of_a_first_version_gives_it_no_stages) {
  facts.good = {};
  facts.present = first_run_of("new");
  const Report old{.prefix = "web/", .trial = facts.present.trial()};
  facts.members = {{"a", {.presence = Presence::up, .report = old}}};
  EXPECT_FALSE(is_present_first(facts)) << "it may have started on an empty prefix";
  facts.members["b"].report = {.trial = old.trial, .format = kReportFormat, .tried = "new", .is_new = true};
  EXPECT_TRUE(is_present_first(facts));
}

TEST_F(RolloutJudge, a_version_is_not_the_first_if_the_history_has_a_halted_one) {
  facts.good = {};
  facts.present = first_run_of("new");
  facts.members = {{"a", {.presence = Presence::up, .report = {.prefix = "web/", .format = kReportFormat}}}};
  facts.has_other_run = true;
  EXPECT_FALSE(is_present_first(facts));
}

TEST_F(RolloutJudge, a_member_that_cannot_return_to_the_good_version_blocks_it_until_it_is_skipped) {
  facts.present = {"old", "3"};
  EXPECT_EQ(verdict().rollout.state, Rollout::State::done);
  facts.members.at("c").report.has = "";
  facts.members.at("c").report.note = "no reload";
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::member_stuck);
  EXPECT_EQ(verdict().rollout.reason, "c cannot take this version: no reload");
  facts.good.orders.left_out = {"c"};
  EXPECT_EQ(verdict().rollout.state, Rollout::State::done);
}

TEST_F(RolloutJudge, members_that_a_version_is_not_for_open_no_stage_for_late_ones) {
  finish("a");
  for (const char* name : {"b", "c"}) {
    facts.members.at(name).report.excluded = "new";
    facts.members.at(name).report.is_late = true;
  }
  set("bc", Phase::passed);
  EXPECT_EQ(allowed(), "d");
}

TEST_F(RolloutJudge, a_resume_gives_turns_to_skipped_members_if_no_others_are_left) {
  facts.present.orders.skipped = {"a", "b", "c"};
  facts.present.orders.left_out = {"b"};
  set("c", Presence::down);
  const ControlRollout resume{"web/", ControlRollout::Action::resume};
  EXPECT_FALSE(run_after(resume, facts, verdict())) << "the others take their turns";
  set("def", Presence::departed);
  facts.present.plan = revise_plan(facts);
  EXPECT_EQ(verdict().rollout.reason,
            "only members that were skipped are left (a); `hearsay rollout resume` lets them try the version");
  facts.present = run_after(resume, facts, verdict()).value();
  EXPECT_EQ(allowed(), "a");
  EXPECT_EQ(facts.present.orders.skipped, (std::set<std::string>{"b", "c"}));
  facts.present = run_after({"web/", ControlRollout::Action::skip, "a"}, facts, verdict()).value();
  EXPECT_TRUE(facts.present.orders.recalled.empty());
}

TEST_F(RolloutJudge, a_plan_names_a_new_machine_even_before_it_has_a_place_for_it) {
  facts.members.erase(facts.members.find("c"), facts.members.end());
  facts.present.plan->order = {"a"};
  EXPECT_FALSE(is_left_to_newcomers(facts, verdict().queue, "b"));
  EXPECT_TRUE(is_left_to_newcomers(facts, verdict().queue, "a"));
  facts.present.plan = revise_plan(facts);
  EXPECT_EQ(facts.present.plan->absent, std::set<std::string>{"b"});
  EXPECT_FALSE(is_left_to_newcomers(facts, verdict().queue, "a"));
}

TEST_F(RolloutJudge, half_of_the_members_begin_only_once_the_writer_is_known_to_be_on_their_side) {
  set("def", Presence::unsure);
  set("a", Phase::announced);
  confirm("abc");
  EXPECT_TRUE(verdict().is_confirmed);
  facts.may_have_lost_writer = true;
  EXPECT_FALSE(verdict().is_confirmed);
}

TEST_F(RolloutJudge, nothing_is_done_unless_somebody_has_passed) {
  for (auto& [name, member] : facts.members) member.report.excluded = "new";
  facts.present.plan = revise_plan(facts);
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::too_few_members);
}

TEST_F(RolloutJudge, late_members_take_turns_and_can_halt_it) {
  finish("abc");
  EXPECT_EQ(allowed(), "d");
  set("d", Phase::passed);
  EXPECT_EQ(allowed(), "de");
  set("e", Phase::failed);
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(RolloutJudge, a_plan_spreads_over_zones_and_leaves_out_those_that_were_down) {
  facts.members.at("a").zone = "1";
  facts.members.at("b").zone = "2";
  set("d", Presence::down, 1s);
  set("e", Presence::down, 2min);
  set("f", Presence::down, 2h);
  const Plan plan = make_plan(facts);
  ASSERT_EQ(plan.order.size(), 4u);
  EXPECT_GE(plan.order.back(), "c");
  EXPECT_EQ(plan.absent, std::set<std::string>{"e"});
}

TEST_F(RolloutJudge, a_plan_names_the_latest_start_of_the_members_that_may_begin) {
  for (auto& [name, member] : facts.members) member.report.started = 5;
  facts.present.plan = make_plan(facts);
  for (auto& [name, member] : facts.members) member.report.started = 6;
  const Plan plan = decode<Plan>(encode(revise_plan(facts)));
  EXPECT_EQ(plan.started.at(plan.order.front()), 6u);
  EXPECT_EQ(plan.started.at(plan.order.back()), 5u);
}

}  // namespace hearsay::services::rollout::test
