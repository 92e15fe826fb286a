// A Session that loses its permission in a soak of 8 s, as member a.
#include "services/rollout/fleet_test.h"
#include "services/rollout/session.h"

namespace hearsay::services::rollout::test {

class BarredSession : public RolloutFleet {
 protected:
  // Takes its turn, applies the version, and is barred after this many steps with it.
  void bar_after(int steps) {
    step.memory = encode(facts.members.at("a").report);
    session.emplace("a", step);
    while (session->report().phase != Phase::applying) run();
    for (; steps > 0; --steps) run();
    session->on_barred();
  }
  void run() {
    const RolloutTask task = session->step(now += 1s, step, facts, judge(facts));
    facts.members.at("a").report = session->report();
    confirm("bcde");
    step.memory = task.memory;
    step.done = task.id;
  }
  void refuse(int steps) {
    for (; steps > 0; --steps) session->on_refused_step(now += 1s, step, facts, judge(facts));
  }
  bool has_ended_in_order() const {
    return session->report().phase == Phase::waiting && session->report().has_ended;
  }

  StepRollout step{.prefix = "web/", .stages = "1,50%", .soak = 8s, .process = "first"};
  std::optional<Session> session;
  Time now{};
};

TEST_F(BarredSession, does_not_pass_and_ends_once_its_sync_has_had_the_time_to_go_back) {
  bar_after(2);
  step.is_heartbeat = true;
  refuse(20);
  step.is_heartbeat = false;
  refuse(11);
  EXPECT_TRUE(session->is_going_back()) << "its commands had run until the last heartbeat";
  EXPECT_FALSE(session->report().has_ended);
  refuse(1);
  EXPECT_TRUE(has_ended_in_order());
  EXPECT_EQ(session->report().passed, "");
  EXPECT_EQ(session->report().interruptions, 0u);
}

TEST_F(BarredSession, fails_if_its_service_turns_unhealthy_although_it_was_barred_before_the_soak) {
  bar_after(0);
  refuse(2);
  step.unhealthy = "web is critical";
  refuse(1);
  EXPECT_TRUE(session->has_failed_while_barred());
}

TEST_F(BarredSession, fails_if_its_service_does_not_recover_in_time) {
  bar_after(0);
  step.unhealthy = "web is critical";
  refuse(8);
  EXPECT_TRUE(session->is_going_back());
  refuse(1);
  EXPECT_TRUE(session->has_failed_while_barred());
}

TEST_F(BarredSession, halts_the_version_when_the_permission_returns_after_a_failure) {
  bar_after(2);
  step.unhealthy = "web is critical";
  refuse(1);
  step.unhealthy.clear();  // it has gone back
  refuse(20);
  session->on_allowed();
  run();
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
  EXPECT_TRUE(verdict().failure.failure.contains("web is critical"));
}

TEST_F(BarredSession, begins_its_trial_again_when_the_permission_returns_before_a_result) {
  bar_after(2);
  refuse(3);
  session->on_allowed();
  EXPECT_TRUE(has_ended_in_order());
}

TEST_F(BarredSession, is_still_watched_after_it_has_passed) {
  bar_after(12);
  ASSERT_EQ(session->report().phase, Phase::passed);
  refuse(2);
  step.unhealthy = "web is critical";
  refuse(1);
  EXPECT_TRUE(session->has_failed_while_barred());
  EXPECT_FALSE(session->report().has_ended) << "it still has the version";
}

TEST_F(BarredSession, waits_for_the_word_of_a_program_that_can_say_that_it_has_gone_back) {
  step.has_gone_back = false;
  bar_after(2);
  refuse(30);
  EXPECT_TRUE(session->is_going_back());
  step.has_gone_back = true;
  refuse(1);
  EXPECT_TRUE(has_ended_in_order());
}

TEST_F(BarredSession, fails_if_its_sync_is_replaced) {
  bar_after(2);
  step.process = "second";
  refuse(1);
  EXPECT_TRUE(session->has_failed_while_barred());
}

TEST_F(BarredSession, fails_if_its_sync_falls_silent) {
  bar_after(2);
  refuse(1);
  EXPECT_EQ(session->deadline(), now + kStepMax);
  session->on_silence("old");
  EXPECT_TRUE(session->has_failed_while_barred());
}

}  // namespace hearsay::services::rollout::test
