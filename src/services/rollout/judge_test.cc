#include "services/rollout/judge.h"

#include <gtest/gtest.h>

#include "services/rollout/session.h"
#include "services/rollout/stages.h"

namespace hearsay::services::rollout::judge_test {

using namespace std::chrono_literals;

// The stages are a, bc and def.
class RolloutJudge : public testing::Test {
 protected:
  RolloutJudge() {
    facts.plan = Plan{"new", "1,50%", {"a", "b", "c", "d", "e", "f"}};
    for (const std::string& name : facts.plan->order)
      facts.members[name] = {.presence = Presence::up, .report = {"web/", "1,50%", "old", facts.trial()}};
  }
  void set(const std::string& names, Phase phase, Duration age = {}) {
    for (const char name : names) {
      facts.members.at({name}).report.phase = phase;
      facts.members.at({name}).report_age = age;
    }
  }
  void lose(const std::string& name, Duration ago) {
    facts.members.at(name).presence = Presence::down;
    facts.members.at(name).down_for = ago;
  }
  std::string allowed() const {
    std::string names;
    for (const auto& one : facts.members) names += judge(facts).may_apply(one.first) ? one.first : "";
    return names;
  }
  // Steps of member a, each a second after the last. Returns the version that it should have.
  std::string run(Session& session, int steps) {
    RolloutTask task;
    for (; steps > 0; --steps) {
      task = session.step(now += 1s, step, facts, judge(facts), false);
      facts.members.at("a").report = session.report();
      step.done = task.id;
      step.memory = task.memory;
    }
    return task.version;
  }

  Facts facts{.prefix = "web/", .version = "new", .version_age = 1min, .good = {"old", "1"}};
  StepRollout step{"web/", "1,50%", 30s};
  Time now{};
};

TEST(RolloutStages, they_count_all_members_so_far) {
  EXPECT_EQ(stage_ends("1,10%,50%", 200), (std::vector<std::size_t>{1, 20, 100, 200}));
  EXPECT_EQ(stage_ends("1,10%,50%,7", 3), (std::vector<std::size_t>{1, 2, 3}));
  EXPECT_EQ(normal_stages(" 1, 10 %,100%"), "1,10%");
  for (const char* text : {"", "0", "1,", "1,1", "1 0", "-1", "101%", "100%,5", "0.5%", "1;2", "99999999999"})
    EXPECT_FALSE(parse_stages(text)) << text;
}

TEST_F(RolloutJudge, nobody_takes_the_turn_of_a_member_that_may_have_returned_just_before_the_plan) {
  facts.members.at("a").presence = Presence::left;
  facts.members.at("a").down_for = 1min;
  facts.version_age = 1s;
  EXPECT_FALSE(judge(facts).may_apply("b"));
  facts.version_age = kAbsentWait;
  EXPECT_TRUE(judge(facts).may_apply("b"));
}

TEST_F(RolloutJudge, a_member_that_has_missed_a_death_hears_of_it_from_those_that_saw_it) {
  set("b", Phase::soaking);
  lose("b", 1s);
  Session witness("c", step);
  witness.step(now, step, facts, judge(facts), false);
  facts.members.erase("b");
  EXPECT_EQ(allowed(), "a");
  facts.members.at("c").report = witness.report();
  EXPECT_EQ(allowed(), "");
  EXPECT_EQ(judge(facts).rollout.reason, "b went down after it had applied the version");
  EXPECT_EQ(judge(facts).lost, "") << "two members would tell each other for ever";
}

TEST_F(RolloutJudge, the_halt_by_a_member_that_has_left_during_its_trial_is_recorded) {
  set("a", Phase::soaking);
  facts.members.at("a").presence = Presence::left;
  EXPECT_EQ(judge(facts).due, Verdict::Due::halt);
}

TEST_F(RolloutJudge, a_stage_waits_for_all_of_the_one_before) {
  EXPECT_EQ(allowed(), "a");
  set("ab", Phase::passed);
  EXPECT_EQ(allowed(), "abc");
  set("c", Phase::passed);
  EXPECT_EQ(allowed(), "abcdef");
  set("def", Phase::passed);
  EXPECT_EQ(judge(facts).due, Verdict::Due::good);
  set("a", Phase::failed);
  EXPECT_EQ(allowed(), "");
}

TEST_F(RolloutJudge, a_member_that_may_have_applied_it_is_waited_for) {
  lose("a", 50s);
  EXPECT_EQ(judge(facts).rollout.line(), "blocked in stage 1 of 3: a does not report");
  facts.orders.skipped = {"a"};
  EXPECT_EQ(allowed(), "b");
  set("bc", Phase::passed, 20s);
  lose("d", 15s);
  EXPECT_EQ(allowed(), "bcd");
  lose("d", 25s);
  EXPECT_EQ(allowed(), "bcdef") << "it was down before its turn";
  lose("b", 1s);
  EXPECT_EQ(allowed(), "");
  EXPECT_EQ(judge(facts).due, Verdict::Due::nothing) << "it may only be cut off";
}

TEST_F(RolloutJudge, nothing_is_done_unless_somebody_has_passed) {
  facts.orders.skipped = facts.plan->order;
  EXPECT_EQ(judge(facts).rollout.state, Rollout::State::blocked);
}

TEST_F(RolloutJudge, a_plan_spreads_over_zones_and_leaves_out_those_that_were_down) {
  facts.members.at("a").zone = "1";
  facts.members.at("b").zone = "2";
  lose("e", 1s);
  lose("f", 2min);
  const auto order = decode<Plan>(encode(make_plan(facts))).order;
  ASSERT_EQ(order.size(), 5u);
  EXPECT_EQ(std::count_if(order.begin(), order.begin() + 3, [](const auto& name) { return name < "c"; }), 2);
  EXPECT_EQ(order.back(), "e");
}

TEST_F(RolloutJudge, a_fix_has_the_soak_time_to_make_a_member_healthy) {
  Session session("a", step);
  step.unhealthy = "web is critical";
  EXPECT_EQ(run(session, 25), "new");
  step.unhealthy.clear();
  run(session, 30);
  EXPECT_EQ(allowed(), "a");
  run(session, 1);
  EXPECT_EQ(allowed(), "abc");
  step.unhealthy = "web is critical";
  EXPECT_EQ(run(session, 1), "old");
}

TEST_F(RolloutJudge, a_member_that_is_alone_does_not_begin_its_trial) {
  Session session("a", step);
  for (int steps = 0; steps < 5; ++steps)
    EXPECT_EQ(session.step(now += 1s, step, facts, judge(facts), true).version, "old");
  EXPECT_NE(session.report().note.find("it reaches no other member"), std::string::npos);
  EXPECT_EQ(run(session, 5), "new");
}

TEST_F(RolloutJudge, a_good_version_is_applied_once) {
  Session session("a", step);
  run(session, 40);
  const std::string trial = step.done;
  facts.good = {"new", "2"};
  EXPECT_EQ(run(session, 3), "new");
  Session restarted("a", step);
  run(restarted, 3);
  EXPECT_EQ(step.done, trial);
}

TEST_F(RolloutJudge, a_member_has_no_version_while_it_changes_or_if_that_fails) {
  Session session("a", step);
  while (run(session, 1) != "new") continue;
  EXPECT_EQ(session.report().has, "");
  step.fault = "no reload";
  run(session, 3);
  EXPECT_EQ(session.report().has, "");
  EXPECT_EQ(session.report().note, "going back has failed, too; no reload");
}

TEST_F(RolloutJudge, a_restart_during_a_trial_is_a_failure_until_it_is_resumed) {
  Session before("a", step);
  EXPECT_EQ(run(before, 5), "new");
  Session after("a", step);
  EXPECT_EQ(run(after, 60), "old");
  ++facts.orders.attempt;
  EXPECT_EQ(run(after, 5), "new");
}

}  // namespace hearsay::services::rollout::judge_test
