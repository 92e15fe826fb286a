#include "services/rollout/untried_groups.h"

#include "services/rollout/fleet_test.h"
#include "services/rollout/late_ends.h"
#include "services/rollout/member_rows.h"
#include "services/rollout/plan.h"

namespace hearsay::services::rollout::test {

class RolloutUntriedGroups : public RolloutFleet {
 protected:
  using Names = std::set<std::string>;

  Report& report_of(const std::string& name) { return facts.members.at(name).report; }
  void name_groups(const Names& names) {
    report_of("a").all_groups = names;
    report_of("a").all_groups_of = "new";
  }
  // The version is good, and these new machines of its group "db" have no files.
  void add_new_machines(const std::string& names) {
    finish("abcdef");
    facts.untried_groups = {"db"};
    for (const char name : names) add_new_machine({name});
  }
  void add_new_machine(const std::string& name) {
    facts.members[name] = facts.members.at("a");
    report_of(name).has = report_of(name).fallback = kEmptyVersion;
    report_of(name).groups = group_ids("new", {"db"});
  }
};

TEST_F(RolloutUntriedGroups, a_version_becomes_good_with_the_names_of_the_groups_that_have_not_passed) {
  name_groups({"db", "web", "cache"});
  report_of("b").groups = group_ids("new", {"web"});
  report_of("c").all_groups = {"of an earlier version"};
  report_of("c").all_groups_of = "old";
  facts.tried_groups = {"cache"};
  set("abcdef", Phase::passed);
  EXPECT_EQ(verdict().due, Verdict::Due::good);
  EXPECT_EQ(groups_left_untried(facts, verdict().queue), Names{"db"});
}

TEST_F(RolloutUntriedGroups, the_names_outlast_the_only_member_that_has_reported_them) {
  name_groups({"db"});
  set("a", Phase::passed);
  set("a", Presence::departed);
  facts.present.plan = revise_plan(facts, verdict().queue);
  facts.members.erase("a");
  EXPECT_EQ(groups_left_untried(facts, verdict().queue), Names{"db"});
}

TEST_F(RolloutUntriedGroups, new_machines_take_turns_until_one_has_passed) {
  add_new_machines("ghi");
  EXPECT_EQ(allowed(), "g");
  report_of("g").is_late = true;
  set("g", Phase::soaking);
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
  set("g", Phase::passed);
  report_of("g").passed = "new";
  EXPECT_EQ(verdict().due, Verdict::Due::late_turns);
  EXPECT_EQ(newly_tried_groups(facts, verdict().queue), Names{"db"});
}

TEST_F(RolloutUntriedGroups, a_machine_whose_agent_has_ended_keeps_its_turn_until_its_sync_has_gone_back) {
  add_new_machines("gh");
  report_of("g").is_late = true;
  set("g", Phase::soaking);
  set("g", Presence::departed);
  EXPECT_EQ(allowed(), "g");
  set("g", Presence::departed, kAbsentWait);
  EXPECT_EQ(allowed(), "h");
}

TEST_F(RolloutUntriedGroups, a_first_stage_of_two_needs_two_passes) {
  facts.present.plan.value().stages = "2";
  add_new_machines("ghi");
  report_of("g").is_late = true;
  report_of("g").passed = "new";
  set("g", Phase::passed);
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
}

TEST_F(RolloutUntriedGroups, a_pass_outside_the_group_proves_nothing) {
  add_new_machines("g");
  facts.members.erase("g");
  report_of("a").passed = "new";
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
}

TEST_F(RolloutUntriedGroups, programs_that_know_nothing_of_groups_do_not_end_them) {
  facts.untried_groups = {"db"};
  EXPECT_EQ(groups_left_untried(facts, verdict().queue), Names{"db"});
  name_groups({});
  EXPECT_TRUE(groups_left_untried(facts, verdict().queue).empty());
}

TEST_F(RolloutUntriedGroups, two_versions_do_not_try_the_same_change_at_once) {
  add_new_machines("gh");
  facts.present = {"next", "4", Plan{"next", "1,50%", {"h", "a", "b", "c", "d", "e", "f", "g"}}};
  report_of("h").groups = group_ids("next", {"db"});
  report_of("h").trial = facts.present.trial();
  report_of("h").all_groups = {"db"};
  report_of("h").all_groups_of = "next";
  set("gh", Phase::announced);
  EXPECT_TRUE(judge(facts).late.may_begin.empty());
  EXPECT_EQ(verdict().delayed, Names{"h"});
  set("h", Presence::down);
  EXPECT_TRUE(judge(facts).late.may_begin.empty()) << "the halt is not recorded yet";
  set("h", Presence::up);
  set("g", Phase::soaking);
  report_of("g").tried = "new";
  report_of("g").trial = facts.good.trial();
  set("h", Phase::waiting);
  EXPECT_EQ(allowed(), "");
  EXPECT_TRUE(verdict().rollout.reason.ends_with("is trying that with the last good version"));
  set("g", Phase::passed);
  EXPECT_EQ(allowed(), "h");
}

TEST_F(RolloutUntriedGroups, a_failure_in_an_earlier_run_of_the_newer_version_holds_back_late_members_too) {
  add_new_machines("gh");
  facts.present = {.version = "next", .id = "4", .other_trials = {"3.0"}};
  report_of("h").groups = group_ids("next", {"db"});
  report_of("h").all_groups = {"db"};
  report_of("h").all_groups_of = "next";
  EXPECT_EQ(judge(facts).late.may_begin, Names{"g"});
  set("h", Phase::failed);
  report_of("h").trial = "3.0";
  report_of("h").tried = "next";
  ASSERT_EQ(judge(facts).present.due, Verdict::Due::halt);
  EXPECT_TRUE(judge(facts).late.may_begin.empty());
}

TEST_F(RolloutUntriedGroups, a_crash_with_the_last_good_version_is_shown_while_a_newer_one_rolls_out) {
  add_new_machines("g");
  facts.present = {"next", "4", Plan{"next", "1,50%", {"a", "b", "c", "d", "e", "f", "g"}}};
  set("g", Phase::soaking);
  set("g", Presence::down);
  report_of("g").tried = "new";
  report_of("g").is_late = true;
  const Rollout status = with_member_rows(facts, verdict());
  EXPECT_TRUE(status.members.back().note.starts_with("it went down while it tried version new"));
}

TEST_F(RolloutUntriedGroups, a_change_that_is_being_replaced_gets_no_turn) {
  add_new_machines("g");
  facts.present = {"next", "4"};
  report_of("a").all_groups = {"the fix for db"};
  report_of("a").all_groups_of = "next";
  EXPECT_TRUE(judge(facts).late.may_begin.empty());
  facts.present.halt = End{.failure = "h: the fix does not start"};
  EXPECT_TRUE(judge(facts).late.may_begin.empty());
  facts.present.halt.reset();
  report_of("a").all_groups = {"db"};
  EXPECT_EQ(judge(facts).late.may_begin, Names{"g"});
}

TEST_F(RolloutUntriedGroups, a_change_that_has_halted_a_newer_version_gets_no_turn_with_the_last_good_one) {
  add_new_machines("g");
  facts.present = {.version = "next", .id = "4", .halt = End{.failure = "h: it does not start"}};
  EXPECT_EQ(judge(facts).late.may_begin, Names{"g"}) << "its group had no turn";
  facts.suspect_groups = group_ids("next", {"db"});
  EXPECT_TRUE(judge(facts).late.may_begin.empty());
}

TEST_F(RolloutUntriedGroups, an_earlier_order_to_hurry_is_not_for_machines_that_come_later) {
  facts.good_hurried_at = WallTime(5s);
  add_new_machines("gh");
  maybe_suspend_urgent_order(facts);
  EXPECT_EQ(allowed(), "gh");
  report_of("h").started = 6'000;
  maybe_suspend_urgent_order(facts);
  EXPECT_EQ(allowed(), "g");
  set("gh", Presence::departed);
  maybe_suspend_urgent_order(facts);
  EXPECT_TRUE(facts.good.orders.is_at_once);
}

TEST_F(RolloutUntriedGroups, it_pauses_and_then_halts_if_their_machines_keep_shutting_down) {
  add_new_machines("ghij");
  const auto end_in_turn = [&](const std::string& name) {
    report_of(name).stage = report_of(name).interruptions = 1;
    set(name, Presence::departed);
  };
  end_in_turn("g");
  EXPECT_EQ(allowed(), "h");
  end_in_turn("h");
  EXPECT_EQ(allowed(), "") << "it may be a scale-in";
  set("i", Phase::announced);
  EXPECT_EQ(verdict().stage_id, "") << "a machine that has not seen those ends must get no confirmation";
  set("i", Phase::waiting);
  set("gh", Presence::departed, 31s);
  EXPECT_EQ(allowed(), "i");
  end_in_turn("i");
  ASSERT_EQ(verdict().due, Verdict::Due::halt);
  EXPECT_EQ(verdict().failure.suspect_groups, group_ids("new", {"db"}));
  facts.untried_groups.clear();
  EXPECT_EQ(allowed(), "j") << "ends alone say nothing against changes that have passed";
  for (const char* name : {"g", "h", "i"}) report_of(name).has_turned_unhealthy = true;
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

// Each machine gets the name "g", and the cluster has forgotten the one before.
class RolloutLateEnds : public RolloutUntriedGroups {
 protected:
  void end_next_machine(bool has_turned_unhealthy) {
    add_new_machine("g");
    report_of("g").started = facts.late_ends.size() + 1;
    report_of("g").stage = report_of("g").interruptions = 1;
    report_of("g").has_turned_unhealthy = has_turned_unhealthy;
    set("g", Presence::departed);
  }
  void record_and_forget() {
    ASSERT_EQ(verdict().due, Verdict::Due::late_turns);
    facts.late_ends.append_range(unrecorded_late_ends(facts));
    EXPECT_EQ(verdict().due, Verdict::Due::nothing);
    facts.members.erase("g");
  }
  void end_three_machines(bool have_turned_unhealthy) {
    for (int recorded = 0; recorded < 2; ++recorded) {
      end_next_machine(have_turned_unhealthy);
      record_and_forget();
    }
    end_next_machine(have_turned_unhealthy);
  }
};

TEST_F(RolloutLateEnds, count_for_as_long_as_the_change_is_untried) {
  add_new_machines("");
  end_three_machines(false);
  facts.wall_time += 100h;
  ASSERT_EQ(verdict().due, Verdict::Due::halt);
  EXPECT_TRUE(verdict().failure.failure.starts_with("3 machines have shut down while they tried the version (g)"));
  facts.untried_groups.clear();
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
}

TEST_F(RolloutLateEnds, of_unhealthy_machines_count_for_an_hour) {
  finish("abcdef");
  end_three_machines(true);
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
  facts.wall_time += kUnhealthyEndCounted;
  EXPECT_EQ(verdict().due, Verdict::Due::late_turns);
}

TEST_F(RolloutLateEnds, do_not_count_while_the_machine_is_back) {
  add_new_machines("");
  end_three_machines(false);
  facts.late_ends.append_range(unrecorded_late_ends(facts));
  set("g", Presence::up);
  EXPECT_EQ(counted_late_ends(facts).size(), 2U);
}

}  // namespace hearsay::services::rollout::test
