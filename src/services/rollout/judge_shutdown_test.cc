// Which shutdowns during trials are a scale-in, and which are blamed on the version.
#include "services/rollout/fleet_test.h"
#include "services/rollout/plan.h"

namespace hearsay::services::rollout::test {

using RolloutWithShutdowns = RolloutFleet;

TEST_F(RolloutWithShutdowns, a_version_that_shuts_down_one_machine_after_another_is_halted) {
  for (const char* name : {"a", "b", "c"}) {
    EXPECT_EQ(allowed(), name);
    set(name, Phase::applying);
    set(name, Presence::departed, 30s);
    facts.present.plan = revise_plan(facts);
  }
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(RolloutWithShutdowns, the_turn_in_which_a_shutdown_would_halt_the_version_waits_for_the_end_of_a_scale_in) {
  for (const char* name : {"a", "b"}) {
    EXPECT_EQ(allowed(), name);
    set(name, Phase::applying);
    set(name, Presence::departed, kAbsentWait);
    facts.present.plan = revise_plan(facts);
  }
  EXPECT_EQ(allowed(), "");
  EXPECT_EQ(verdict().rollout.state, Rollout::State::running);
  EXPECT_TRUE(verdict().rollout.reason.ends_with("it pauses for up to 30s in case that is a scale-in"));
  facts.version_age = facts.records_age = facts.members.at("c").phase_age = 1min;
  set("b", Presence::departed, 31s);
  set("a", Presence::departed, 45s);
  EXPECT_EQ(allowed(), "c");
  EXPECT_EQ(verdict().rollout.state, Rollout::State::running) << "the pause is not the silence of c";
  set("b", Presence::departed, kAbsentWait);
  set("f", Presence::departed);
  facts.present.plan = revise_plan(facts);
  EXPECT_EQ(allowed(), "c") << "one that never had the version has ended, too";
}

TEST_F(RolloutWithShutdowns, a_machine_that_has_not_seen_the_shutdowns_pauses_too) {
  facts.wall_time = WallTime(1h);
  set("ab", Phase::soaking);
  set("ab", Presence::departed, kAbsentWait);
  facts.present.plan = revise_plan(facts);
  for (const char* name : {"a", "b"}) facts.members.erase(name);
  EXPECT_EQ(allowed(), "");
  facts.wall_time += 30s - kAbsentWait;
  EXPECT_EQ(allowed(), "c");
}

TEST_F(RolloutWithShutdowns, a_shutdown_counts_if_only_the_hand_over_says_that_the_trial_had_begun) {
  for (const char* name : {"a", "b"}) {
    set(name, Phase::announced);
    set(name, Presence::departed, kAbsentWait);
    facts.members.at(name).end = OrderlyEnd{.is_announced = true, .was_trying = name[0] == 'b'};
  }
  EXPECT_EQ(revise_plan(facts).interrupted, std::set<std::string>{"b"});
}

TEST_F(RolloutWithShutdowns, a_barred_member_counts_only_if_it_also_shuts_down_in_its_trial) {
  for (const char* name : {"a", "b"}) {
    set(name, Phase::soaking);
    set(name, Presence::departed, kAbsentWait);
    facts.members.at(name).is_barred = true;
  }
  facts.members.at("b").has_said_farewell = true;
  EXPECT_EQ(revise_plan(facts).interrupted, std::set<std::string>{"b"});
}

TEST_F(RolloutWithShutdowns, a_scale_in_that_takes_the_member_that_has_passed_is_not_blamed_on_the_version) {
  set("abc", Presence::departed, 20s);
  for (const char* name : {"b", "c"}) facts.members.at(name).report.interruptions = 1;
  facts.members.at("a").report.interruptions = 1;
  facts.members.at("a").report.passed = "new";
  facts.present.plan = revise_plan(facts);
  EXPECT_EQ(facts.present.plan->interrupted, (std::set<std::string>{"b", "c"}));
  EXPECT_NE(verdict().due, Verdict::Due::halt);
}

TEST_F(RolloutWithShutdowns, a_new_machine_allows_as_many_shutdowns_as_those_that_have_seen_the_second_stage) {
  set("a", Phase::passed);
  set("bc", Phase::soaking);
  set("abc", Presence::departed, kAbsentWait);
  facts.present.plan = decode<Plan>(encode(revise_plan(facts)));
  for (const char* name : {"a", "b", "c"}) facts.members.erase(name);
  facts.present.plan->interrupted.insert("x");
  facts.present.plan->gone.erase("a");  // or its end would raise the limit, too
  EXPECT_NE(verdict().due, Verdict::Due::halt);
  facts.present.plan->interrupted.insert({"y", "z"});
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(RolloutWithShutdowns, the_version_of_a_member_whose_agent_has_ended_in_its_trial_is_not_known) {
  const auto row = [this] { return with_member_rows(facts, verdict()).members.front(); };
  facts.members.at("a").report.has = facts.members.at("a").report.tried = "new";
  set("a", Presence::departed);
  for (const Phase phase : {Phase::soaking, Phase::passed}) {
    set("a", phase);
    EXPECT_EQ(row().version, "");
    EXPECT_EQ(row().last_tried, "new");
  }
  facts.members.at("a").report.fallback = "new";
  EXPECT_EQ(row().version, "new") << "it had heard that the rollout is done";
}

TEST_F(RolloutWithShutdowns, members_that_end_while_they_are_unhealthy_must_not_outnumber_those_that_have_passed) {
  facts.present.plan->stages = "1";
  const Facts before = facts;
  const auto outcome = [&](const std::string& passed, const std::string& unhealthy, const std::string& staying) {
    facts = before;
    set("abcdef", Phase::soaking);
    set(passed, Phase::passed);
    for (const char name : passed) facts.members.at({name}).report.passed = "new";
    for (const char name : unhealthy) facts.members.at({name}).report.has_turned_unhealthy = true;
    set("abcdef", Presence::departed, kAbsentWait);
    set(staying, Presence::up);
    facts.present.plan = decode<Plan>(encode(revise_plan(facts)));
    std::erase_if(facts.members, [](const auto& member) { return !member.second.is_up(); });
    return verdict().due;
  };
  EXPECT_EQ(outcome("a", "", "a"), Verdict::Due::good);
  EXPECT_EQ(outcome("a", "b", "a"), Verdict::Due::good);
  EXPECT_EQ(outcome("abc", "def", "a"), Verdict::Due::good);
  EXPECT_EQ(outcome("a", "bc", "a"), Verdict::Due::halt);
  EXPECT_EQ(verdict().failure.failure,
            "b and c turned unhealthy with the version before a shutdown or a skip; it has passed on only 1, and a "
            "`resume` would continue without those that are away or skipped");
}

TEST_F(RolloutWithShutdowns,
       skipping_members_whose_syncs_have_ended_while_they_were_unhealthy_does_not_pass_the_version) {
  facts.present.plan->stages = "1";
  set("a", Phase::passed);
  set("bcdef", Presence::stopped);
  for (const char* name : {"b", "c", "d", "e", "f"}) {
    Report& report = facts.members.at(name).report;
    report.interruptions = 1;
    report.is_stopped = report.has_turned_unhealthy = true;
  }
  facts.present.plan = revise_plan(facts);
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::too_few_members);
  EXPECT_EQ(with_member_rows(facts, verdict()).members.back().note,
            "its sync does not run; before, it had turned unhealthy with this version");
  facts.present.orders.skipped = {"b", "c", "d", "e", "f"};
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(RolloutWithShutdowns, unhealthy_members_count_even_if_they_are_skipped_before_the_plan_has_noted_them) {
  facts.present.plan->stages = "1";
  set("a", Phase::passed);
  facts.present.orders.skipped = {"b", "c", "d", "e", "f"};
  facts.members.at("b").report.has_turned_unhealthy = true;
  set("bc", Phase::waiting);
  EXPECT_EQ(verdict().due, Verdict::Due::good);
  facts.members.at("c").report.has_turned_unhealthy = true;
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
  facts.present.plan = revise_plan(facts);
  facts.members.erase("c");
  EXPECT_EQ(verdict().due, Verdict::Due::halt) << "a new machine has only the plan";
}

TEST_F(RolloutWithShutdowns, new_machines_do_not_lower_the_limit_that_a_scale_in_has_raised) {
  Plan& plan = facts.present.plan.value();
  plan.interrupted = {"x", "y", "z"};
  plan.gone = {"w", "x", "y", "z"};
  EXPECT_EQ(verdict().due, Verdict::Due::halt) << "one of ten has ended outside its trial";
  plan.added = {"a", "b", "c", "d", "e", "f"};
  EXPECT_NE(verdict().due, Verdict::Due::halt);
}

TEST_F(RolloutWithShutdowns, shutdowns_in_a_later_stage_halt_a_version_too_unless_that_stage_is_the_last) {
  const Facts before = facts;
  for (const char* stages : {"1,2", "1"}) {
    facts = before;
    facts.present.plan->stages = stages;
    set("a", Phase::passed);
    for (const char* name : {"b", "c", "d"}) {
      EXPECT_NE(verdict().due, Verdict::Due::halt);
      set(name, Phase::applying);
      set(name, Presence::departed, kAbsentWait);
      facts.present.plan = revise_plan(facts);
    }
    EXPECT_EQ(verdict().due == Verdict::Due::halt, stages == std::string("1,2"));
  }
}

TEST_F(RolloutWithShutdowns, a_member_that_shut_down_in_its_trial_is_not_counted_again_with_each_later_shutdown) {
  facts.members.at("a").report.interruptions = 1;
  for (int shutdowns = 0; shutdowns < 3; ++shutdowns) {
    for (const Presence presence : {Presence::departed, Presence::up}) {
      set("a", presence);
      facts.present.plan = revise_plan(facts);
    }
  }
  EXPECT_NE(verdict().due, Verdict::Due::halt);
  facts.present.plan->interrupted.insert({"x", "y"});
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
  facts.present.plan->order.clear();
  EXPECT_TRUE(verdict().rollout.line().starts_with("stage 1 of 1: stopping"));
}

TEST_F(RolloutWithShutdowns, shutdowns_during_trials_are_allowed_as_far_as_other_members_end_too) {
  Plan& plan = facts.present.plan.value();
  plan.gone = plan.interrupted = {"x", "y", "z"};
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
  plan.gone.insert({"v", "w"});
  EXPECT_NE(verdict().due, Verdict::Due::halt);
  plan.excluded = {{"v", 1}, {"w", 1}};
  EXPECT_EQ(verdict().due, Verdict::Due::halt) << "the version is only not for them";
  plan.excluded.erase("v");
  facts.members["v"].report.excluded = "new";
  EXPECT_EQ(verdict().due, Verdict::Due::halt) << "the plan had no room to say so";
  plan.returned = {"e"};
  plan.started["f"] = 7;
  facts.members.at("f").report.started = 8;  // it was back before any revision had missed it
  EXPECT_NE(verdict().due, Verdict::Due::halt);
  plan.interrupted.insert("u");
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(RolloutWithShutdowns, a_member_that_has_ended_in_order_is_not_said_to_be_silent_or_down) {
  set("a", Presence::stopped);
  EXPECT_EQ(verdict().rollout.reason, "a has no sync running; the others continue in a few seconds");
  set("a", Phase::soaking);
  set("a", Presence::down);
  facts.members.at("a").lacks_result = facts.members.at("a").has_said_farewell = true;
  EXPECT_EQ(verdict().failure.failure,
            "a left or shut down after it had begun to apply the version, without reporting the result");
  EXPECT_EQ(with_member_rows(facts, verdict()).members.front().note,
            "it has left or shut down, and has not reported how its trial ended");
}

TEST_F(RolloutWithShutdowns, syncs_that_stop_just_before_their_agents_do_not_block_the_rollout) {
  for (const char* name : {"c", "d", "e", "f"}) facts.members.at(name).report.has_ended = true;
  set("cdef", Presence::stopped, 1s);
  EXPECT_EQ(verdict().rollout.state, Rollout::State::running);
  EXPECT_EQ(allowed(), "");
  EXPECT_TRUE(verdict().lacks_members());
  set("cdef", Presence::stopped, 5s);
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::too_few_members);
}

TEST_F(RolloutWithShutdowns, a_result_names_members_that_ended_in_their_trial_even_if_they_are_forgotten) {
  set("abcde", Phase::passed);
  set("f", Phase::soaking);
  set("f", Presence::departed, kAbsentWait);
  facts.present.plan = decode<Plan>(encode(revise_plan(facts)));
  const Participant last = facts.members.extract("f").mapped();
  finish("abcde");
  EXPECT_EQ(with_member_rows(facts, verdict()).ended_in_trial, std::vector<std::string>{"f"});
  facts.members["f"] = last;
  set("f", Presence::up);
  EXPECT_TRUE(with_member_rows(facts, verdict()).ended_in_trial.empty()) << "it has its own row again";
}

TEST_F(RolloutWithShutdowns, a_member_without_a_report_keeps_its_place_until_it_has_had_time_to_go_back) {
  Participant& first = facts.members.at("a");
  first = {.presence = Presence::departed, .end = OrderlyEnd{.ago = 4s}};
  EXPECT_EQ(revise_plan(facts).order.front(), "a");
  first.end.value().ago = kAbsentWait;
  EXPECT_EQ(revise_plan(facts).order.front(), "b");
}

TEST_F(RolloutWithShutdowns, the_first_stage_waits_for_a_member_that_goes_back_from_a_turn_of_another_plan) {
  facts.present.plan->order.pop_back();
  facts.present.plan->absent = {"f"};
  set("f", Phase::soaking);
  set("f", Presence::departed);
  EXPECT_EQ(allowed(), "");
  EXPECT_TRUE(verdict().rollout.reason.starts_with("f has left or shut down")) << verdict().rollout.reason;
  Participant& last = facts.members.at("f");
  last = {.presence = Presence::unsure, .end = OrderlyEnd{.ago = 4s}};
  EXPECT_EQ(allowed(), "") << "this node has no report of it";
  last.end.value().ago = kAbsentWait;
  EXPECT_EQ(allowed(), "a");
}

}  // namespace hearsay::services::rollout::test
