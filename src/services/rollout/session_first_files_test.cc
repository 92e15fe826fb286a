// How a machine gets its first files: while it boots, by a boot script, or as the first version.
#include "services/rollout/session_fixture_test.h"

namespace hearsay::services::rollout::test {

class BootingMachine : public RolloutSession {
 protected:
  BootingMachine() {
    machine = {};
    machine.present.clear();
    machine.failure = "nginx is not running";
    reboot();
  }
};

TEST_F(BootingMachine, takes_its_turn_once_its_commands_work) {
  EXPECT_EQ(run(40), "old");
  EXPECT_EQ(verdict().rollout.line(),
            "stage 1 of 3: a may still be booting, so it tries its first files again: nginx is not running");
  machine.failure.clear();
  EXPECT_EQ(run(10), "new");
  EXPECT_EQ(own().phase, Phase::soaking);
}

TEST_F(BootingMachine, tries_the_next_version_when_its_time_is_over) {
  run(50);
  EXPECT_EQ(machine.applied["new"], 1);
}

TEST_F(BootingMachine, takes_a_tried_file_of_a_new_tag_with_its_next_try) {
  run(5);
  machine.has_new_tag = true;
  const int tries = machine.applied["old"];
  run(10);
  EXPECT_GT(machine.applied["old"], tries);
  EXPECT_EQ(own().fallback, "old");
}

TEST_F(BootingMachine, waits_for_a_turn_if_the_file_of_a_new_tag_is_untried) {
  facts.untried_groups = {"db"};
  run(5);
  machine.has_new_tag = true;
  machine.readiness = {.groups = {"db"}, .all_groups = {"db"}};
  const int tries = machine.applied["old"];
  ASSERT_GT(tries, 0);
  run(2);
  EXPECT_EQ(own().fallback, kPartialVersion);
  EXPECT_EQ(machine.fallback, "old");
  EXPECT_EQ(machine.applied["old"], tries);
}

// Member a is new, and its boot script has got a turn with a change that is untried.
class BootScriptInTurn : public RolloutSession {
 protected:
  BootScriptInTurn() {
    finish("bcdef");
    facts.untried_groups = {"db"};
    machine = {};
    machine.readiness = {.groups = {"db"}, .all_groups = {"db"}};
    machine.present.clear();
    reboot();
    for (int second = 0; second < 10 && !sync->has_fetched(); ++second) run(1);
    session->step(now, sync->hand_over(), facts, judge(facts));
    own() = session->report();
  }
};

TEST_F(BootScriptInTurn, halts_the_change_if_no_sync_follows_in_the_time_of_a_task) {
  EXPECT_EQ(machine.present, "new");
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
  EXPECT_EQ(session->deadline(), now + StepRollout{}.task_max);
  session->on_silence("new");
  own() = session->report();
  ASSERT_EQ(verdict().due, Verdict::Due::halt);
  EXPECT_EQ(verdict().failure.failure,
            "a: its boot script has fetched the version, but no sync with --stages has followed");
}

TEST_F(BootScriptInTurn, gives_up_its_turn_if_it_has_lost_its_tag) {
  machine.readiness.groups.clear();
  restart_sync();
  run(60);
  EXPECT_EQ(own().passed, "new");
  EXPECT_TRUE(own().groups.empty());
}

TEST_F(RolloutSession, a_new_machine_that_loses_its_tag_while_it_waits_does_not_pass_for_the_group) {
  finish("bcdef");
  facts.untried_groups = {"db"};
  machine = {};
  machine.readiness = {.waits_for = "the file", .groups = {"db"}, .all_groups = {"db"}};
  machine.present.clear();
  reboot();
  run(5);
  ASSERT_FALSE(own().groups.empty());
  machine.readiness = {.all_groups = {"db"}};
  run(60);
  EXPECT_EQ(own().passed, "new");
  EXPECT_TRUE(own().groups.empty());
}

// Member a is the only one, and "new" was there before its sync.
class FirstVersion : public RolloutSession {
 protected:
  void prepare_with(const std::string& files) {
    facts.good = {};
    facts.present = {"new", id_of({"new", ""})};
    set("bcdef", Presence::departed);
    for (auto& [name, member] : facts.members) member.report = {.prefix = "web/"};
    machine = {};
    machine.present = files;
    reboot();
  }
  void start_with(const std::string& files) {
    prepare_with(files);
    EXPECT_EQ(run(1), files) << "the others hear of it first";
  }
  void record() {
    ASSERT_EQ(verdict().due, Verdict::Due::good);
    finish("");
  }
};

TEST_F(FirstVersion, is_applied_at_once_and_passes_after_the_soak) {
  for (const char* files : {"", "own"}) {
    start_with(files);
    EXPECT_EQ(run(1), "new");
    run(1);
    record();
    run(25);
    EXPECT_EQ(own().phase, Phase::soaking);
    run(10);
    EXPECT_EQ(own().passed, "new");
    EXPECT_EQ(machine.applied["new"], 1);
    EXPECT_EQ(machine.fallback, "new");
  }
}

TEST_F(FirstVersion, is_halted_by_a_failure_and_gives_way_to_earlier_files) {
  for (const std::string files : {"", "own"}) {
    unhealthy.clear();
    start_with(files);
    run(5);
    record();
    unhealthy = "web is critical";
    EXPECT_EQ(run(3), files.empty() ? "new" : files);
    EXPECT_EQ(verdict().due, Verdict::Due::halt);
  }
}

TEST_F(FirstVersion, is_halted_and_never_good_if_it_kills_its_machine) {
  start_with("own");
  run(1);
  reboot();
  EXPECT_EQ(run(3), "own");
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(FirstVersion, may_be_repeated_by_a_machine_that_is_still_booting) {
  start_with("");
  machine.failure = "nginx does not run";
  run(40);
  EXPECT_EQ(verdict().due, Verdict::Due::nothing);
  EXPECT_EQ(machine.applied["new"], 8);
  run(10);
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
  machine.failure.clear();
  run(3);
  EXPECT_EQ(own().fallback, "new");
}

TEST_F(FirstVersion, is_not_repeated_in_place_of_earlier_files) {
  start_with("own");
  machine.failure = "no reload";
  EXPECT_EQ(run(3), "own");
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(FirstVersion, replaces_no_files_while_it_fails_elsewhere) {
  prepare_with("own");
  set("b", Presence::up);
  Report& other = facts.members.at("b").report;
  other = {.prefix = "web/",
           .trial = facts.present.trial(),
           .phase = Phase::applying,
           .note = "no reload",
           .tried = "new"};
  EXPECT_EQ(run(5), "own");
  other.note.clear();
  EXPECT_EQ(run(2), "new");
}

TEST_F(FirstVersion, is_what_a_second_version_during_its_soak_returns_to) {
  start_with("own");
  run(5);
  record();
  facts.present = {"newer", "4", Plan{"newer", "1", {"a"}}};
  EXPECT_EQ(run(1), "new");
  EXPECT_EQ(machine.fallback, "new");
}

TEST_F(FirstVersion, needs_a_turn_on_a_machine_with_files_once_another_has_passed) {
  prepare_with("own");
  finish("b");
  EXPECT_EQ(run(1), "own");
  EXPECT_EQ(run(5), "new");
  EXPECT_EQ(own().turns, 1u);
}

TEST_F(FirstVersion, does_not_spare_a_machine_on_which_it_has_failed_its_turn_for_an_untried_change) {
  start_with("");
  machine.failure = "nginx does not start";
  run(50);
  ASSERT_EQ(own().phase, Phase::failed);
  machine.failure.clear();
  facts.present = {"newer", "4"};
  finish("");
  facts.untried_groups = {"tls"};
  machine.readiness.groups = {"tls"};
  facts.knows_fleet = false;
  EXPECT_EQ(run(5), "new");
  facts.knows_fleet = true;
  EXPECT_EQ(run(5), "newer");
  EXPECT_EQ(own().turns, 1u);
  unhealthy = "web is critical";
  EXPECT_EQ(run(3), "new");
}

TEST_F(FirstVersion, is_what_a_machine_on_which_it_has_failed_returns_to_if_it_has_passed_elsewhere) {
  for (const bool has_rebooted : {false, true}) {
    start_with("");
    machine.failure = "nginx does not start";
    run(2);
    finish("");
    run(50);
    ASSERT_EQ(own().phase, Phase::failed);
    if (has_rebooted) reboot();
    facts.present = {"newer", "4"};
    finish("");
    EXPECT_EQ(run(10), "new");
    EXPECT_EQ(machine.applied["newer"], 1);
  }
}

}  // namespace hearsay::services::rollout::test
