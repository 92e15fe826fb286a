#include "services/rollout/groups.h"

#include "services/rollout/fleet_test.h"
#include "services/rollout/orders.h"
#include "services/rollout/plan.h"

namespace hearsay::services::rollout::test {

class RolloutGroups : public RolloutFleet {
 protected:
  void add_to_group(const std::string& names, const std::string& group, const std::string& version = "new") {
    for (const char name : names) facts.members.at({name}).report.groups.merge(group_ids(version, {group}));
  }
};

TEST_F(RolloutGroups, a_group_in_the_last_stage_has_a_first_stage_of_its_own) {
  add_to_group("def", "db");
  set("abc", Phase::passed);
  EXPECT_EQ(allowed(), "abcd");
  EXPECT_EQ(verdict().rollout.reason, "d has not begun yet");
  EXPECT_TRUE(with_member_rows(facts, verdict()).members.back().note.contains("until the first of those"));
  set("d", Phase::soaking);
  EXPECT_EQ(allowed(), "abcd");
  EXPECT_EQ(verdict().rollout.line(), "stage 3 of 3: d has applied it, and is being watched");
  set("d", Phase::passed);
  EXPECT_EQ(allowed(), "abcdef");
}

TEST_F(RolloutGroups, a_group_gets_no_turn_before_its_stage) {
  add_to_group("cd", "db");
  EXPECT_EQ(allowed(), "a");
}

TEST_F(RolloutGroups, a_member_waits_for_each_of_its_groups) {
  add_to_group("de", "db");
  add_to_group("ef", "east");
  set("abcd", Phase::passed);
  EXPECT_EQ(allowed(), "abcde");
  set("d", Phase::waiting);
  EXPECT_EQ(allowed(), "abcd");
}

TEST_F(RolloutGroups, the_groups_of_another_version_hold_nobody_back) {
  add_to_group("def", "db", "old");
  set("abc", Phase::passed);
  EXPECT_EQ(allowed(), "abcdef");
}

TEST_F(RolloutGroups, an_urgent_fix_does_not_wait_for_them) {
  add_to_group("def", "db");
  facts.present.orders.is_at_once = true;
  EXPECT_EQ(allowed(), "abcdef");
}

TEST_F(RolloutGroups, a_group_stays_proven_when_its_first_member_has_ended) {
  add_to_group("aef", "db");
  set("abcd", Phase::passed);
  set("a", Presence::departed);
  facts.present.plan = decode<Plan>(encode(revise_plan(facts)));
  facts.members.erase("a");
  EXPECT_EQ(allowed(), "bcdef");
}

// The members e and f are a group, and all others have passed.
class RolloutWithEndingGroup : public RolloutGroups {
 protected:
  RolloutWithEndingGroup() {
    facts.wall_time = WallTime(1000h);
    add_to_group("ef", "db");
    set("abcd", Phase::passed);
  }
  void end(const std::string& name) {
    set(name, Presence::departed, kAbsentWait);
    revise();
    facts.members.erase(name);
  }
  void add_machine(const std::string& name) {
    facts.members[name] = idle;
    add_to_group(name, "db");
    revise();
  }
  void revise() { facts.present.plan = decode<Plan>(encode(revise_plan(facts))); }

  const Participant idle = facts.members.at("a");
};

TEST_F(RolloutWithEndingGroup, a_new_machine_tries_the_change_before_the_version_is_done) {
  end("e");
  end("f");
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
  EXPECT_TRUE(verdict().rollout.reason.ends_with("so it waits up to 1m for a new one"));
  add_machine("g");
  set("g", Phase::passed);
  revise();
  EXPECT_EQ(verdict().due, Verdict::Due::good);
  finish("abcdg");
  EXPECT_EQ(verdict().rollout.line(), "done");
}

TEST_F(RolloutWithEndingGroup, a_group_that_stays_away_blocks_nothing_but_the_result_says_so) {
  end("e");
  end("f");
  for (const Duration clock_change : {Duration(kNewGroupMemberWait), Duration(-1h)}) {
    facts.wall_time += clock_change;
    EXPECT_EQ(verdict().due, Verdict::Due::good);
  }
  finish("abcd");
  EXPECT_TRUE(verdict().rollout.line().starts_with("done: one of its changes has not passed a stage"));
}

TEST_F(RolloutWithEndingGroup, a_change_that_has_only_turned_members_unhealthy_halts_the_version) {
  set("e", Phase::soaking);
  facts.members.at("e").report.has_turned_unhealthy = true;
  end("e");
  end("f");
  facts.wall_time += kNewGroupMemberWait;
  EXPECT_TRUE(
      verdict().failure.failure.starts_with("e turned unhealthy with the version before a shutdown or a skip; one "
                                            "of its changes has passed on no member"));
}

TEST_F(RolloutWithEndingGroup, a_skip_needs_no_wait_but_does_not_hide_that_the_change_is_unproven) {
  facts.present.orders.skipped = {"e", "f"};
  EXPECT_EQ(verdict().due, Verdict::Due::good);
  EXPECT_EQ(revise_plan(facts).missed_groups.size(), 1u);
  facts.members.at("e").report.has_turned_unhealthy = true;
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(RolloutWithEndingGroup, the_result_of_another_attempt_still_says_that_the_change_is_unproven) {
  end("e");
  end("f");
  facts.present.halt = End{.failure = "it has failed"};
  facts.present = run_after({"web/", ControlRollout::Action::resume}, facts, verdict()).value();
  finish("abcd");
  EXPECT_TRUE(verdict().rollout.line().starts_with("done: one of its changes has not passed a stage"));
}

TEST_F(RolloutWithEndingGroup, an_urgent_fix_waits_for_no_new_machine) {
  end("e");
  end("f");
  facts.present.orders.is_at_once = true;
  EXPECT_EQ(verdict().due, Verdict::Due::good);
}

TEST_F(RolloutWithEndingGroup, a_change_that_shuts_down_one_member_after_another_is_halted_in_the_last_stage_too) {
  for (const char* name : {"e", "f"}) {
    set(name, Phase::soaking);
    end(name);
    EXPECT_NE(verdict().due, Verdict::Due::halt);
  }
  add_machine("g");
  set("g", Phase::soaking);
  end("g");
  EXPECT_TRUE(verdict().failure.failure.starts_with("3 members have shut down"));
}

TEST_F(RolloutGroups, a_sync_of_release_0_4_that_cannot_try_a_tagged_file_blocks_the_rollout) {
  Report& report = facts.members.at("a").report;
  report.format = 0;
  report.note = "it is waiting for web/db";
  EXPECT_EQ(verdict().rollout.state, Rollout::State::running);
  report.note = "it cannot try web/db, which is for other members (--where); skip it, or give each group a prefix";
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::member_stuck);
}

// The changes are for a group that has no member.
class RolloutForNobody : public RolloutFleet {
 protected:
  RolloutForNobody() {
    for (auto& [name, member] : facts.members) member.report.excluded = "new";
    facts.present.plan = revise_plan(facts);
  }
};

TEST_F(RolloutForNobody, it_waits_for_a_member_unless_an_operator_lets_it_pass) {
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::too_few_members);
  EXPECT_TRUE(verdict().rollout.reason.contains("`hearsay rollout resume --all`"));
  facts.present = run_after({"web/", ControlRollout::Action::resume_all}, facts, verdict()).value();
  EXPECT_EQ(verdict().due, Verdict::Due::good);
  finish("abcdef");
  EXPECT_TRUE(verdict().rollout.line().starts_with("done: its changes have not passed a stage"));
}

TEST_F(RolloutForNobody, a_deletion_passes_if_half_of_the_members_are_up) {
  facts.only_deletes = true;
  EXPECT_EQ(verdict().due, Verdict::Due::good);
  set("abcd", Presence::down);
  EXPECT_EQ(verdict().rollout.state, Rollout::State::blocked);
}

TEST_F(RolloutForNobody, a_deletion_waits_for_a_member_that_is_down_or_skipped_and_may_lose_the_file) {
  facts.only_deletes = true;
  facts.members["g"] = facts.members.at("a");
  facts.members.at("g").report.excluded.clear();
  set("g", Presence::down);
  EXPECT_NE(verdict().due, Verdict::Due::good);
  facts.present.orders.skipped = {"g"};
  EXPECT_NE(verdict().due, Verdict::Due::good);
}

TEST_F(RolloutGroups, late_members_have_them_too) {
  facts.present.plan->stages = "1";
  add_to_group("ef", "db");
  finish("abc");
  facts.members.at("d").report.is_late = true;
  set("d", Phase::passed);
  EXPECT_EQ(allowed(), "de");
}

// They may announce it before either has heard that the other one is in its group.
TEST_F(RolloutGroups, the_witness_confirms_one_turn_of_a_group_even_in_a_large_last_stage) {
  for (int number = 0; number < 40; ++number) {
    const std::string name = "m" + std::to_string(number);
    facts.members[name] = facts.members.at("a");
    facts.present.plan->order.push_back(name);
  }
  facts.present.plan->stages = "1";
  add_to_group("ef", "db");
  set("a", Phase::passed);
  set("def", Phase::announced);
  facts.members.at("a").report.confirms = verdict().announcements;
  EXPECT_EQ(verdict().announcements.size(), 1u);
  EXPECT_EQ(verdict().unheard, std::set<std::string>{"f"});
}

}  // namespace hearsay::services::rollout::test
