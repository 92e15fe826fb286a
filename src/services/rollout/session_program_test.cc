// A Session with a program that follows hearsay/rollouts.h, as member a.
#include "services/rollout/fleet_test.h"
#include "services/rollout/session.h"

namespace hearsay::services::rollout::test {

class RolloutProgramInSoak : public RolloutFleet {
 protected:
  RolloutProgramInSoak() {
    step.memory = encode(own());
    run(5);
  }
  Report& own() { return facts.members.at("a").report; }
  void run(int seconds) {
    for (; seconds > 0; --seconds) {
      if (!session) session = std::make_unique<Session>("a", step);
      const RolloutTask task = session->step(now += 1s, step, facts, judge(facts));
      own() = session->report();
      EXPECT_TRUE(own().has.empty() || own().has == version) << "the report has another version than the program";
      confirm("bcde");
      step.memory = task.memory;
      if (step.has_gone_back) step.has_gone_back = false;
      if (task.id.empty() || task.id == step.done) continue;
      version = task.version;
      step.done = task.id;
      step.fault.clear();
    }
  }
  void go_back_without_agent() {
    EXPECT_EQ(version, "new");
    now += 20s;
    version = "old";
  }

  StepRollout step{.prefix = "web/", .stages = "1,50%", .soak = 30s};
  std::unique_ptr<Session> session;
  std::string version = "old";
  Time now{};
};

TEST_F(RolloutProgramInSoak, gets_another_turn_after_it_has_gone_back_and_its_machine_has_rebooted) {
  go_back_without_agent();
  session.reset();
  step.done.clear();
  step.has_gone_back = true;
  run(1);
  EXPECT_EQ(version, "old");
  run(40);
  EXPECT_EQ(own().phase, Phase::passed);
  EXPECT_EQ(own().turns, 2u);
}

TEST_F(RolloutProgramInSoak, a_program_that_never_prepares_the_next_version_is_named_as_the_cause_of_the_block) {
  step.prepared = "old";
  ++facts.present.orders.attempt;
  run(5);
  EXPECT_EQ(verdict().rollout.state, Rollout::State::running);
  run(15);
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::member_stuck);
  EXPECT_EQ(verdict().rollout.reason, "a: its program does not name the version new in `prepared`");
  step.prepared = "new";
  run(5);
  EXPECT_EQ(version, "new");
}

TEST_F(RolloutProgramInSoak, a_new_machine_takes_the_next_good_version_if_it_was_too_late_to_fetch_the_one_before) {
  step = {.prefix = "web/", .stages = "1,50%", .soak = 30s};
  facts.present.plan->order = {"b", "c", "d", "e", "f"};
  session = std::make_unique<Session>("a", step);
  const auto take_steps = [this] {
    session->step(now += 1s, step, facts, judge(facts));
    return session->step(now += 1s, step, facts, judge(facts));
  };
  EXPECT_EQ(take_steps().version, "old");
  finish("bcdef");
  const RolloutTask task = take_steps();
  EXPECT_EQ(task.version, "new");
  EXPECT_NE(task.id, "");
  EXPECT_FALSE(task.is_trial);
}

TEST_F(RolloutProgramInSoak, a_new_error_in_its_last_step_counts_even_if_it_names_the_task_before) {
  step.done = "old";
  step.fault = "it cannot load the version";
  step.is_stopping = true;
  session->step(now += 1s, step, facts, judge(facts));
  EXPECT_EQ(session->report().phase, Phase::failed);
  EXPECT_EQ(session->report().note, step.fault);
}

TEST_F(RolloutProgramInSoak, the_error_of_the_task_before_does_not_make_its_end_a_failure) {
  step.done = "old";
  step.fault = "the version before did not load";
  session->step(now += 1s, step, facts, judge(facts));
  step.is_stopping = true;
  session->step(now += 1s, step, facts, judge(facts));
  EXPECT_EQ(session->report().phase, Phase::waiting);
}

TEST_F(RolloutProgramInSoak, going_back_does_not_hide_a_failed_task) {
  go_back_without_agent();
  session.reset();
  step.fault = "it does not start";
  step.has_gone_back = true;
  run(1);
  EXPECT_EQ(own().phase, Phase::failed);
}

TEST_F(RolloutProgramInSoak, applies_the_version_again_if_it_does_not_say_whether_it_has_gone_back) {
  for (const bool has_agent_restarted : {false, true}) {
    go_back_without_agent();
    if (has_agent_restarted) session.reset();
    run(40);
    EXPECT_EQ(own().phase, Phase::passed);
    EXPECT_EQ(version, "new");
  }
}

TEST_F(RolloutProgramInSoak, never_gets_the_id_that_it_has_done_in_place_of_a_new_one) {
  go_back_without_agent();
  run(2);
  facts.present.orders.attempt = 1;  // the count of interruptions begins again
  run(5);
  go_back_without_agent();
  session.reset();
  run(40);
  EXPECT_EQ(own().phase, Phase::passed);
  EXPECT_EQ(version, "new");
}

TEST_F(RolloutProgramInSoak, the_failure_of_a_repeated_task_counts_after_a_restart_of_the_agent) {
  go_back_without_agent();
  run(1);
  step.has_gone_back = false;
  step.fault = "it does not start";
  session.reset();
  run(2);
  EXPECT_EQ(own().phase, Phase::failed);
}

TEST_F(RolloutProgramInSoak, is_not_called_unhealthy_by_a_check_from_before_it_has_gone_back) {
  step.unhealthy = "web is critical";
  run(1);
  facts.present.halt = End{.failure = "a has failed", .version = "new"};
  facts.present.orders.attempt = 1;
  step.health_age = 5s;
  run(3);
  EXPECT_EQ(own().has, "old");
  EXPECT_EQ(own().note, "");
  run(5);
  EXPECT_EQ(own().note, "it has gone back, but its service is not healthy");
}

TEST_F(RolloutProgramInSoak, takes_a_version_again_that_has_become_good_while_its_agent_was_away) {
  run(40);
  go_back_without_agent();
  session.reset();
  finish("bcdef");
  run(3);
  EXPECT_EQ(version, "new");
}

TEST_F(RolloutProgramInSoak, gets_no_new_task_if_it_says_that_it_has_kept_the_version) {
  const std::string task = step.done;
  step.has_gone_back = false;
  session.reset();
  run(40);
  EXPECT_EQ(step.done, task);
  EXPECT_EQ(own().phase, Phase::passed);
}

}  // namespace hearsay::services::rollout::test
