// The turns of a member that has files.
#include "services/rollout/session_fixture_test.h"

namespace hearsay::services::rollout::test {

TEST_F(RolloutSession, a_fix_has_the_soak_time_to_make_a_member_healthy) {
  unhealthy = "web is critical";
  EXPECT_EQ(run(45), "old") << "it might have been booting";
  EXPECT_EQ(run(25), "new");
  unhealthy.clear();
  run(30);
  EXPECT_EQ(allowed(), "a");
  run(1);
  EXPECT_EQ(allowed(), "abc");
  unhealthy = "web is critical";
  EXPECT_EQ(run(1), "old");
}

class RolloutSessionInSoak : public RolloutSession {
 protected:
  RolloutSessionInSoak() {
    own().passed = "old";
    machine.memory = encode(own());
    reboot();
    EXPECT_EQ(run(5), "new");
  }
};

TEST_F(RolloutSessionInSoak, gets_no_more_time_if_its_agent_returns_without_the_fleet) {
  run_without_agent(8);
  facts.knows_fleet = false;
  EXPECT_EQ(run(2), "new");
  EXPECT_EQ(run(1), "old");
  facts.knows_fleet = true;
  EXPECT_EQ(run(5), "new");
}

TEST_F(RolloutSessionInSoak, a_program_that_does_not_go_back_by_itself_gets_that_task) {
  is_for_release_0_4 = true;
  run_without_agent(1);
  facts.knows_fleet = false;
  EXPECT_EQ(run(4), "new");
  EXPECT_EQ(run(1), "old");
}

TEST_F(RolloutSessionInSoak, a_restart_and_the_going_back_that_follows_are_one_interruption) {
  run_without_agent(1);
  facts.knows_fleet = false;
  run(2);
  StepRollout step = sync->next_step();
  step.has_gone_back = true;
  session->step(now, step, facts, judge(facts));
  EXPECT_EQ(session->report().phase, Phase::waiting);
  EXPECT_EQ(session->report().interruptions, 1U);
}

TEST_F(RolloutSessionInSoak, does_not_pass_while_its_agent_has_not_found_the_fleet) {
  run(22);
  facts.knows_fleet = false;
  run(9);
  EXPECT_EQ(own().phase, Phase::soaking);
  facts.knows_fleet = true;
  run(1);
  EXPECT_EQ(own().phase, Phase::passed);
}

TEST_F(RolloutSession, a_check_from_before_the_end_of_the_task_neither_passes_nor_fails_it) {
  checked_at = now + 2s;
  run(60);
  EXPECT_TRUE(own().note.starts_with("its soak has not begun"));
  unhealthy = "web is critical";
  run(60);
  EXPECT_EQ(own().phase, Phase::soaking);
  checked_at = now;
  EXPECT_EQ(run(1), "old");
}

TEST_F(RolloutSession, it_says_that_it_has_turned_unhealthy_until_it_recovers) {
  while (own().phase != Phase::applying) run(1);
  checked_at = now;
  unhealthy = "web is critical";
  run(2);
  EXPECT_FALSE(own().has_turned_unhealthy) << "that check began before the commands had ended";
  checked_at = kNever;
  run(1);
  EXPECT_TRUE(own().has_turned_unhealthy);
  unhealthy.clear();
  run(1);
  EXPECT_FALSE(own().has_turned_unhealthy);
}

TEST_F(RolloutSession, a_soak_does_not_end_before_the_checks_that_began_in_it) {
  run(25);
  pending_since = now;
  run(60);
  EXPECT_EQ(own().phase, Phase::soaking);
  pending_since = now;  // that one has passed, and the next one runs
  run(1);
  EXPECT_EQ(own().phase, Phase::passed);
}

TEST_F(RolloutSession, the_wait_for_an_agent_that_hangs_counts_as_time_without_it) {
  EXPECT_EQ(run(5), "new");
  sync->on_no_answer(now += 5s, Follower::Silence::agent_away, 5s);
  EXPECT_EQ(machine.present, "new");
  sync->on_no_answer(now += 5s, Follower::Silence::agent_away, 5s);
  EXPECT_EQ(machine.present, "old");
}

TEST_F(RolloutSession, a_good_version_is_applied_once) {
  run(40);
  finish("bcdef");
  run(3);
  run_without_agent(60);
  EXPECT_EQ(run(3), "new");
  EXPECT_EQ(machine.applied["new"], 1);
}

TEST_F(RolloutSession, a_member_has_no_version_while_it_changes_or_if_that_fails) {
  run(2);
  machine.failure = "no reload";
  EXPECT_EQ(run(1), "new");
  EXPECT_EQ(own().has, "");
  run(3);
  EXPECT_EQ(own().has, "");
  EXPECT_EQ(own().note, "going back has failed, too: no reload; before: no reload");
}

TEST_F(RolloutSession, a_crash_during_a_trial_is_a_failure_until_it_is_resumed) {
  EXPECT_EQ(run(5), "new");
  reboot();
  EXPECT_EQ(run(60), "old");
  ++facts.present.orders.attempt;
  EXPECT_EQ(run(5), "new");
}

TEST_F(RolloutSession, a_late_member_that_has_failed_still_says_so_while_it_follows_the_last_good_version) {
  own().is_unproven = true;
  machine.memory = encode(own());
  reboot();
  EXPECT_EQ(run(5), "new");
  unhealthy = "web is critical";
  run(1);
  facts.present.halt = verdict().failure;
  unhealthy.clear();
  run(60);
  ASSERT_EQ(own().trial, facts.good.trial());
  const Rollout::Member row = with_member_rows(facts, verdict()).members.front();
  EXPECT_EQ(row.state, "failed");
  EXPECT_TRUE(row.note.ends_with("web is critical"));
  facts.present.halt.reset();  // as on a node that never got the record
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
  EXPECT_TRUE(verdict().failure.failure.ends_with("web is critical"));
  ++facts.present.orders.attempt;
  EXPECT_EQ(run(5), "new");
  EXPECT_EQ(own().halted.trial, "");
}

TEST_F(RolloutSession, it_passes_on_the_unrecorded_failure_of_a_late_member) {
  Report& late = facts.members.at("f").report;
  late.trial = facts.good.trial();
  late.phase = Phase::failed;
  late.note = "web is critical";
  run(1);
  facts.members.erase("f");  // as on a node that has started since it left
  const Verdict verdict = judge(facts).late;
  EXPECT_EQ(verdict.due, Verdict::Due::halt);
  EXPECT_EQ(verdict.failure.failure, "f: web is critical");
  EXPECT_NE(judge(facts).present.due, Verdict::Due::halt);
}

TEST_F(RolloutSession, a_crash_after_passing_is_a_failure_only_if_the_rollout_was_not_done) {
  run(40);
  reboot();
  EXPECT_EQ(run(3), "old");
  ++facts.present.orders.attempt;
  run(40);
  finish("bcdef");
  reboot();
  EXPECT_EQ(run_without_agent(3), "new");
  EXPECT_EQ(run(3), "new");
  EXPECT_EQ(verdict().rollout.state, Rollout::State::done);
}

TEST_F(RolloutSession, a_shutdown_during_a_trial_goes_back_and_is_no_failure) {
  run(5);
  sync->last_step();
  sync->finish();
  EXPECT_EQ(machine.present, "old");
  reboot();
  EXPECT_EQ(run(5), "new");
}

TEST_F(RolloutSession, a_third_shutdown_is_a_failure_only_if_the_machine_stays_up_without_the_version) {
  const auto shut_down_after = [this](int seconds) {
    const std::string had = run(seconds);
    sync->last_step();
    sync->finish();
    reboot();
    return had;
  };
  for (int ends = 0; ends < 2; ++ends) EXPECT_EQ(shut_down_after(10), "new");
  for (int ends = 0; ends < 5; ++ends) EXPECT_EQ(shut_down_after(25), "old");
  EXPECT_EQ(verdict().rollout.state, Rollout::State::running);
  EXPECT_TRUE(verdict().rollout.reason.starts_with("a: it has ended twice"));
  EXPECT_EQ(shut_down_after(40), "new");
  run(1);
  EXPECT_EQ(own().phase, Phase::failed);
}

TEST_F(RolloutSession, a_pass_does_not_count_for_a_group_that_the_member_has_entered_since) {
  run(40);
  sync->last_step();
  sync->finish();
  machine.readiness = {.groups = {"db"}, .all_groups = {"db"}};
  reboot();
  run(3);
  ASSERT_FALSE(own().groups.empty());
  EXPECT_EQ(own().passed, "");
  run(40);
  EXPECT_EQ(own().passed, "new");
}

TEST_F(RolloutSession, a_shutdown_keeps_a_version_that_has_passed_but_not_one_that_soaks_again) {
  const auto shut_down = [this] {
    sync->last_step();
    sync->finish();
    return machine.present;
  };
  run(40);
  EXPECT_EQ(shut_down(), "new");
  reboot();
  run(10);
  ASSERT_EQ(own().phase, Phase::soaking);
  EXPECT_EQ(shut_down(), "old");
}

TEST_F(RolloutSession, restarts_of_the_agent_begin_the_soak_again_and_fail_only_if_they_stop_without_the_version) {
  for (int restarts = 0; restarts < 3; ++restarts) {
    run(25);
    EXPECT_EQ(own().phase, Phase::soaking);
    EXPECT_EQ(run_without_agent(3), "new");
  }
  EXPECT_EQ(run(25), "old");
  EXPECT_EQ(own().phase, Phase::waiting);
  EXPECT_EQ(run(15), "new");
  run_without_agent(3);
  EXPECT_EQ(run(1), "old");
  EXPECT_EQ(own().phase, Phase::failed);
}

TEST_F(RolloutSession, a_version_that_kills_the_sync_again_and_again_fails) {
  EXPECT_EQ(run(3), "new");
  for (int restarts = 0; restarts < 3; ++restarts) {
    restart_sync();
    run(1);
  }
  EXPECT_EQ(own().phase, Phase::failed);
}

TEST_F(RolloutSession, a_sync_that_is_killed_once_during_its_trial_fails_it) {
  for (const Phase phase : {Phase::applying, Phase::soaking}) {
    ++facts.present.orders.attempt;
    for (int seconds = 0; seconds < 10 && own().phase != phase; ++seconds) run(1);
    ASSERT_EQ(own().phase, phase);
    restart_sync();
    EXPECT_EQ(run(2), "old") << name_of(phase);
    EXPECT_EQ(own().phase, Phase::failed);
  }
}

TEST_F(RolloutSession, a_member_is_back_with_its_own_copy_if_the_good_version_cannot_be_made_again) {
  EXPECT_EQ(run(5), "new");
  machine.unavailable = "old";
  unhealthy = "web is critical";
  EXPECT_EQ(run(5), "old");
  EXPECT_EQ(own().has, "old");
}

TEST_F(RolloutSession, a_new_machine_that_cannot_get_the_good_version_blocks_the_rollout) {
  facts.present = {"old", "3"};
  machine = {};
  machine.present.clear();
  machine.unavailable = "old";
  reboot();
  run(5);
  EXPECT_EQ(verdict().rollout.state, Rollout::State::done);
  run(10);
  EXPECT_EQ(verdict().rollout.cause, Rollout::Cause::member_stuck);
  EXPECT_EQ(verdict().rollout.reason, "a cannot take this version: a service is missing");
  machine.unavailable.clear();
  EXPECT_EQ(run(2), "old");
  EXPECT_EQ(verdict().rollout.state, Rollout::State::done);
}

TEST_F(RolloutSession, a_new_version_reaches_a_machine_that_cannot_get_the_good_one) {
  machine = {};
  machine.present.clear();
  machine.unavailable = "old";
  const auto present = std::exchange(facts.present, {"old", "3"});
  reboot();
  run(15);
  facts.present = present;
  EXPECT_EQ(run(5), "new");
}

TEST_F(RolloutSession, an_agent_that_has_restarted_does_not_say_how_the_service_was_before) {
  run(5);
  run_without_agent(1);
  unhealthy = "web is critical";
  run(40);
  EXPECT_EQ(own().note, "after 30s, web is critical");
}

// Programs have no Follower, which would count their starts.
class RolloutProgram : public RolloutSession {
 protected:
  RolloutTask take_step() {
    if (!session) session = std::make_unique<Session>("a", step);
    const RolloutTask task = session->step(now += 1s, step, facts, judge(facts));
    step.memory = task.memory;
    own() = session->report();
    confirm("bcde");
    return task;
  }
  bool await_trial() {
    for (int seconds = 0; seconds < 10; ++seconds) {
      if (take_step().is_trial) return true;
    }
    return false;
  }
  StepRollout step{.prefix = "web/", .stages = "1,50%", .memory = machine.memory, .task_max = 20s};
};

TEST_F(RolloutProgram, a_crash_during_a_task_is_a_failure) {
  step.done = "old";
  ASSERT_TRUE(await_trial());
  EXPECT_TRUE(take_step().is_trial) << "it may ask again before it begins";
  step.done.clear();
  EXPECT_EQ(take_step().version, "old");
  EXPECT_EQ(own().phase, Phase::failed);
}

TEST_F(RolloutProgram, a_crash_during_the_first_task_of_a_process_is_a_failure) {
  step.process = "first";
  ASSERT_TRUE(await_trial());
  EXPECT_TRUE(take_step().is_trial);
  step.process = "second";
  EXPECT_EQ(take_step().version, "old");
  EXPECT_EQ(own().phase, Phase::failed);
}

TEST_F(RolloutProgram, that_is_still_busy_with_its_trial_has_not_gone_back_by_its_task_before) {
  step.done = "old";
  ASSERT_TRUE(await_trial());
  facts.present = {"old", "4"};
  const RolloutTask back = take_step();
  EXPECT_EQ(back.version, "old");
  EXPECT_EQ(take_step().id, back.id);
  EXPECT_EQ(own().has, "");
  step.done = back.id;
  EXPECT_EQ(take_step().id, back.id);
  EXPECT_EQ(take_step().id, back.id);
  EXPECT_EQ(own().has, "old");
}

TEST_F(RolloutProgram, that_sends_heartbeats_until_its_time_is_over_is_not_said_to_have_stopped) {
  ASSERT_TRUE(await_trial());
  session->on_heartbeat(now + 19s);
  session->on_silence("old");
  EXPECT_EQ(session->report().note, "its sync has not applied the version within 20s");
}

TEST_F(RolloutProgram, further_steps_do_not_extend_the_time_for_a_task) {
  ASSERT_TRUE(await_trial());
  for (int seconds = 1; seconds < 20; ++seconds) ASSERT_TRUE(take_step().is_trial);
  EXPECT_EQ(take_step().version, "old");
  EXPECT_EQ(own().note, "its sync has not applied the version within 20s");
}

TEST_F(RolloutSession, a_sync_goes_back_by_itself_if_the_version_has_killed_its_agent) {
  EXPECT_EQ(run(5), "new");
  EXPECT_EQ(run_without_agent(11), "old");
}

TEST_F(RolloutSession, losing_the_permission_is_no_failure_however_often) {
  for (const int seconds : {1, 1, 1, 11, 11, 11}) {
    EXPECT_EQ(run(5), "new");
    session->on_barred();
    for (int left = seconds; left > 0; --left) sync->on_no_answer(now += 1s, Follower::Silence::refused);
  }
  EXPECT_EQ(run(5), "new");
}

TEST_F(RolloutSession, a_sync_that_cannot_save_its_memory_tries_nothing) {
  machine.is_full = true;
  EXPECT_EQ(run(10), "old");
  EXPECT_EQ(verdict().rollout.line(), "blocked in stage 1 of 3: a: the disk is full");
  machine.is_full = false;
  EXPECT_EQ(run(5), "new");
}

TEST_F(RolloutSession, a_version_becomes_the_fallback_even_if_the_next_one_comes_in_the_same_step) {
  run(40);
  finish("bcdef");
  facts.present = {"newer", "4", Plan{"newer", "1", {"a", "b", "c", "d", "e", "f"}}};
  EXPECT_EQ(run(5), "newer");
  EXPECT_EQ(run_without_agent(11), "new");
}

TEST_F(RolloutSession, a_replaced_version_is_kept_until_the_next_turn_unless_the_service_breaks) {
  run(40);
  facts.present = {"newer", "4", Plan{"newer", "1", {"b", "a", "c", "d", "e", "f"}}};
  EXPECT_EQ(run(5), "new");
  unhealthy = "web is critical";
  EXPECT_EQ(run(2), "old");
}

TEST_F(RolloutSession, a_member_that_stays_unhealthy_with_the_last_good_version_says_so) {
  run(5);
  unhealthy = "web is critical";
  run(3);
  facts.present = {"old", "4"};
  for (const int seconds : {0, 2}) {
    run(seconds);
    EXPECT_EQ(with_member_rows(facts, verdict()).members.at(0).note,
              "it has gone back, but its service is not healthy");
  }
}

TEST_F(RolloutSession, a_failure_that_nobody_can_record_outlasts_its_member) {
  set("b", Phase::failed);
  run(1);
  facts.members.at("b") = {};
  reboot();
  EXPECT_EQ(run(5), "old");
  EXPECT_EQ(verdict().failure.member, "b");
}

TEST_F(RolloutSession, a_failure_outlasts_a_store_that_is_behind_after_a_restart) {
  machine.failure = "it does not start";
  run(5);
  machine.failure.clear();
  const auto present = std::exchange(facts.present, {"old", "0"});
  reboot();
  run(2);
  facts.present = present;
  EXPECT_EQ(run(5), "old");
  EXPECT_EQ(verdict().failure.member, "a");
}

TEST_F(RolloutSession, a_late_member_goes_back_to_its_own_files) {
  finish("bcdef");
  EXPECT_EQ(run(5), "new");
  unhealthy = "web is critical";
  EXPECT_EQ(run(5), "old");
  EXPECT_EQ(own().has, "old");
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(RolloutSession, a_late_member_whose_files_stay_the_same_opens_no_stage_even_after_a_shutdown_in_its_trial) {
  machine.same_files = "new";
  ASSERT_EQ(run(5), "new");
  sync->last_step();
  sync->finish();
  reboot();
  finish("def");
  ASSERT_EQ(run(40), "new");
  EXPECT_EQ(allowed(), "b");
}

TEST_F(RolloutSession, a_new_machine_needs_no_turn_but_is_watched) {
  finish("bcd");
  machine = {};
  machine.present.clear();
  reboot();
  unhealthy = "web is starting";
  EXPECT_EQ(run(2), "new");
  run(40);
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
  EXPECT_EQ(run(10), "new");
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(RolloutSession, a_member_that_has_just_started_takes_its_turn_once_its_service_is_healthy) {
  unhealthy = "web is starting";
  EXPECT_EQ(run(40), "old");
  EXPECT_TRUE(verdict().rollout.line().ends_with("so it may still be booting"));
  unhealthy.clear();
  EXPECT_EQ(run(3), "new");
}

TEST_F(RolloutSession, a_new_machine_applies_its_files_only_after_the_others_can_have_heard_of_that) {
  machine.present = machine.memory = "";
  facts.present = facts.good;
  reboot();
  EXPECT_EQ(run(1), "");
  EXPECT_EQ(own().phase, Phase::applying);
  EXPECT_EQ(run(1), "old");
}

TEST_F(RolloutSession, two_machines_that_start_within_a_second_can_be_told_apart) {
  const auto first_start_at = [](WallTime time) {
    Session started("a", StepRollout{.prefix = "web/", .stages = "1"});
    started.on_start(time);
    return started.report().first_start();
  };
  EXPECT_LT(first_start_at(WallTime(100s)), first_start_at(WallTime(100s + 50ms)));
}

TEST_F(RolloutSession, a_failure_without_the_agent_is_reported_while_the_sync_is_still_going_back) {
  machine.failure = "no reload";
  while (machine.present != "new") run(1);
  EXPECT_EQ(run_without_agent(1), "old");
  const StepRollout heartbeat{.prefix = "web/", .stages = "1,50%", .memory = machine.memory, .is_heartbeat = true};
  EXPECT_EQ(Session::continue_by_heartbeat("a", now, heartbeat).value().report().phase, Phase::failed);
}

}  // namespace hearsay::services::rollout::test
