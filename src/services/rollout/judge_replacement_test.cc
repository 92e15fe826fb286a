// Rollouts in a fleet whose machines are replaced before the stages are over.
#include "services/rollout/fleet_test.h"
#include "services/rollout/plan.h"

namespace hearsay::services::rollout::test {

// The machine a is the oldest, and f is the youngest.
class RolloutWithReplacements : public RolloutFleet {
 protected:
  RolloutWithReplacements() {
    for (auto& [name, member] : facts.members) member.report.started = ++clock;
  }
  void pass(const std::string& names) {
    set(names, Phase::passed);
    for (const char name : names) facts.members.at({name}).report.passed = "new";
  }
  void add_machine(const std::string& name) {
    Participant& member = facts.members[name] = idle;
    member.report.started = ++clock;
    member.is_younger_than_version = true;
  }
  // Afterwards only the plan knows them, as on a new machine.
  void end_and_revise(const std::string& names) {
    set(names, Presence::departed, kAbsentWait);
    facts.present.plan = decode<Plan>(encode(revise_plan(facts)));
    for (const char name : names) facts.members.erase({name});
  }
  std::string order() const {
    std::string names;
    for (const std::string& name : facts.present.plan.value().order) names += name;
    return names;
  }

  const Participant idle = facts.members.at("a");
  std::uint64_t clock = 0;
};

TEST_F(RolloutWithReplacements, the_youngest_machine_gets_the_turn_if_the_oldest_was_replaced) {
  set("a", Phase::soaking);
  add_machine("g");
  end_and_revise("a");
  EXPECT_EQ(order(), "gfedcb");
  EXPECT_EQ(allowed(), "g");
}

TEST_F(RolloutWithReplacements, machines_that_have_outlived_a_younger_one_come_first) {
  add_machine("g");
  end_and_revise("d");
  EXPECT_EQ(order(), "abcgfe");
}

TEST_F(RolloutWithReplacements, the_order_stays_unless_machines_both_end_and_come) {
  const Facts before = facts;
  end_and_revise("a");
  EXPECT_EQ(order(), "bcdef");
  facts = before;
  add_machine("g");
  end_and_revise("");
  EXPECT_EQ(order(), "abcdefg");
}

TEST_F(RolloutWithReplacements, members_that_may_have_begun_keep_their_places) {
  facts.present.plan->order = {"b", "c", "d", "e", "f", "a"};
  pass("b");
  add_machine("g");
  end_and_revise("a");
  EXPECT_EQ(order(), "bcdgfe");
}

TEST_F(RolloutWithReplacements, new_machines_come_first_after_a_return_to_the_first_stage) {
  pass("abc");
  add_machine("g");
  end_and_revise("abc");
  end_and_revise("");
  add_machine("h");
  end_and_revise("d");
  EXPECT_EQ(order(), "hgfe");
  set("e", Presence::down, 1min);
  EXPECT_EQ(revise_plan(facts).order.back(), "e") << "it may have begun in the last stage";
}

TEST_F(RolloutWithReplacements, each_zone_keeps_its_share_of_the_stages) {
  add_machine("g");
  for (const char* name : {"b", "c", "d"}) facts.members.at(name).zone = "east";
  end_and_revise("a");
  EXPECT_EQ(order(), "gdfceb");
}

TEST_F(RolloutWithReplacements, a_member_that_has_passed_still_counts_after_its_end) {
  pass("ab");
  set("c", Phase::soaking);
  add_machine("g");
  end_and_revise("a");
  EXPECT_EQ(allowed(), "bc") << "the second stage needs no further member";
  pass("c");
  EXPECT_EQ(allowed(), "bcdefg");
  EXPECT_EQ(verdict().rollout.stage, 3u);
}

TEST_F(RolloutWithReplacements, a_later_stage_needs_a_member_that_still_runs_the_version) {
  pass("abc");
  for (const char* name : {"g", "h", "i"}) add_machine(name);
  end_and_revise("abc");
  end_and_revise("");
  EXPECT_EQ(allowed(), "d");
  pass("d");
  EXPECT_EQ(allowed(), "defghi");
}

TEST_F(RolloutWithReplacements, a_member_that_has_passed_twice_counts_once) {
  pass("ab");
  facts.present.plan->passed_earlier = {"a"};
  EXPECT_EQ(allowed(), "abc");
}

TEST_F(RolloutWithReplacements, a_halt_names_its_stage_after_the_first_member_has_ended) {
  pass("a");
  set("bc", Phase::soaking);
  end_and_revise("a");
  set("b", Phase::failed);
  EXPECT_EQ(verdict().failure.stage, 2u);
}

TEST_F(RolloutWithReplacements, the_status_shows_the_stages_in_which_members_have_had_their_turns) {
  pass("a");
  set("bc", Phase::soaking);
  for (const char* name : {"b", "c"}) facts.members.at(name).report.stage = 2;
  end_and_revise("a");
  const Rollout status = with_member_rows(facts, verdict());
  EXPECT_EQ(status.stage, 2u);
  EXPECT_EQ(status.members.at(0).stage, 2u);
  EXPECT_EQ(status.members.at(1).stage, 2u);
}

TEST_F(RolloutWithReplacements, the_result_does_not_wait_for_a_member_that_has_ended_after_passing) {
  pass("abcdef");
  set("a", Presence::departed);
  EXPECT_EQ(verdict().due, Verdict::Due::good);
  facts.members.at("a").is_barred = true;
  EXPECT_NE(verdict().due, Verdict::Due::good) << "the version can still fail on this one";
}

TEST_F(RolloutWithReplacements, members_that_have_passed_and_ended_count_on_both_sides_of_the_half) {
  pass("abcdef");
  for (const char* name : {"g", "h", "i", "j"}) add_machine(name);
  end_and_revise("abcd");
  EXPECT_EQ(verdict().due, Verdict::Due::good) << "six of ten";
  for (const char* name : {"k", "l", "m"}) add_machine(name);
  EXPECT_EQ(verdict().due, Verdict::Due::plan) << "six of thirteen";
}

TEST_F(RolloutWithReplacements, a_version_is_done_if_all_that_have_passed_end_before_it_is_recorded) {
  pass("abcde");
  set("f", Phase::soaking);
  for (const char* name : {"g", "h", "i", "j", "k"}) add_machine(name);
  set("abcdef", Presence::departed);
  EXPECT_NE(verdict().due, Verdict::Due::good) << "f may be back in a moment";
  set("f", Presence::departed, kAbsentWait);
  EXPECT_EQ(verdict().due, Verdict::Due::good);
}

TEST_F(RolloutWithReplacements, they_give_no_result_to_a_minority) {
  pass("abc");
  facts.present.plan->order = {"a", "b", "c"};
  facts.present.plan->absent = {"d", "e"};
  facts.members.erase("f");
  set("de", Presence::down);
  facts.present.plan->passed_earlier = {"x", "y", "z"};
  end_and_revise("ab");
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::too_few_members);
}

TEST_F(RolloutWithReplacements, a_version_that_shuts_down_every_new_machine_is_halted_all_the_same) {
  int harmed = 0;
  for (char name = 'g'; name <= 'z' && verdict().due != Verdict::Due::halt; ++name, ++harmed) {
    const std::string victim = order().substr(0, 1);
    set(victim, Phase::applying);
    add_machine({name});
    end_and_revise(victim);
  }
  EXPECT_EQ(harmed, 3);
}

TEST_F(RolloutWithReplacements, a_version_that_shuts_machines_down_after_their_soak_is_not_tried_for_ever) {
  int harmed = 0;
  for (char name = 'g'; name <= 'z' && verdict().due != Verdict::Due::halt; ++name, ++harmed) {
    const std::string victim = order().substr(0, 1);
    pass(victim);
    add_machine({name});
    end_and_revise(victim);
  }
  EXPECT_EQ(harmed, 6);
  EXPECT_TRUE(verdict().failure.failure.starts_with("the members that had passed have all shut down 6 times"));
}

TEST_F(RolloutWithReplacements, the_witness_confirms_only_one_of_two_members_that_announce_the_same_turn) {
  pass("a");
  set("b", Phase::soaking);
  set("d", Phase::announced);
  std::vector<std::string>& confirmed = facts.members.at("a").report.confirms;
  confirmed = verdict().announcements;
  set("c", Phase::announced);
  EXPECT_EQ(verdict().announcements, confirmed);
  EXPECT_EQ(verdict().unheard, std::set<std::string>{"c"});
  set("d", Phase::waiting);
  confirmed = verdict().announcements;
  EXPECT_TRUE(verdict().unheard.empty());
}

TEST_F(RolloutFleet, new_machines_do_not_outvote_members_that_were_cut_off_after_the_write) {
  facts.present.plan->added = {"d", "e", "f"};
  set("bc", Presence::down);
  EXPECT_EQ(allowed(), "");
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::too_few_members);
  facts.present.plan->order = {"a", "d", "e", "f"};
  facts.present.plan->absent = {"b", "c"};
  EXPECT_EQ(allowed(), "a") << "they have been down since before the write, so they cannot have the version";
}

TEST_F(RolloutFleet, new_machines_do_not_outvote_a_member_that_confirms_another_first_stage) {
  facts.present.plan->added = {"d", "e", "f"};
  facts.present.plan->order = {"a", "b", "d", "e", "f"};
  facts.present.plan->absent = {"c"};
  set("c", Presence::down);
  set("a", Phase::announced);
  confirm("adef");
  EXPECT_FALSE(verdict().is_confirmed);
  confirm("b");
  EXPECT_TRUE(verdict().is_confirmed);
}

TEST_F(RolloutFleet, new_machines_replace_members_that_were_suspect_before_the_write_until_those_return) {
  set("bc", Presence::unsure, 2min);
  facts.present.plan = make_plan(facts);
  EXPECT_EQ(facts.present.plan->suspects, (std::set<std::string>{"b", "c"}));
  facts.present.plan->order = {"a", "b", "c", "d", "e", "f"};
  facts.present.plan->added = {"d", "e", "f"};
  EXPECT_EQ(allowed(), "a");
  set("b", Presence::up, 0s);
  EXPECT_EQ(revise_plan(facts, verdict().queue).suspects, std::set<std::string>{"c"});
}

}  // namespace hearsay::services::rollout::test
