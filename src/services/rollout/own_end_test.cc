#include "services/rollout/own_end.h"

#include <gtest/gtest.h>

namespace hearsay::services::rollout::test {

using namespace std::chrono_literals;

class EndOfBarredMember : public testing::Test {
 protected:
  bool is_told_after(const Report& report, const std::string& process = "first") {
    ends.on_refused_step(now, {.prefix = "web/", .stages = "1", .memory = encode(report), .process = process});
    return ends.all(now).contains("web/");
  }
  Report in_phase(Phase phase) const {
    Report report = saved;
    report.phase = phase;
    return report;
  }

  OwnEnds ends;
  Time now{1h};
  Report saved{.prefix = "web/", .format = kReportFormat, .started = 7};
};

TEST_F(EndOfBarredMember, is_dated_by_the_first_step_that_shows_it_and_is_forgotten_with_the_permission) {
  saved.has_ended = true;
  ASSERT_TRUE(is_told_after(saved));
  now += 5s;
  ASSERT_TRUE(is_told_after(saved));
  EXPECT_EQ(ends.all(now).at("web/").run, 7u);
  EXPECT_EQ(ends.all(now).at("web/").ago, 5s);
  ends.on_accepted_step("web/");
  EXPECT_TRUE(ends.all(now).empty());
}

TEST_F(EndOfBarredMember, is_told_by_a_restarted_agent_only_if_the_sync_has_left_the_trial_by_itself) {
  EXPECT_FALSE(is_told_after(saved)) << "it may be a backup";
  saved.is_edited = true;
  for (const Phase phase : {Phase::announced, Phase::applying, Phase::soaking, Phase::passed, Phase::failed})
    EXPECT_FALSE(is_told_after(in_phase(phase))) << name_of(phase);
  saved.halted_trial = "run.0";
  EXPECT_FALSE(is_told_after(saved));
  saved.halted_trial.clear();
  EXPECT_TRUE(is_told_after(saved));
}

TEST_F(EndOfBarredMember, is_told_once_its_sync_has_run_for_long_enough_to_go_back) {
  ends.on_barred(now, in_phase(Phase::soaking), "first", true);
  now += 20s;
  ends.on_refused_step(now, {.prefix = "web/", .stages = "1", .is_heartbeat = true});
  EXPECT_FALSE(is_told_after(in_phase(Phase::soaking))) << "its commands have only just ended";
  now += 9s;
  EXPECT_FALSE(is_told_after(in_phase(Phase::soaking)));
  now += 2s;
  EXPECT_FALSE(ends.may_have_failed(now, "web/"));
  EXPECT_EQ(ends.failed_run(now, "web/"), 0u);
  EXPECT_EQ(ends.unfinished_report("web/").value().phase, Phase::soaking);
  EXPECT_TRUE(is_told_after(in_phase(Phase::soaking)));
  EXPECT_FALSE(ends.unfinished_report("web/"));
}

TEST_F(EndOfBarredMember, is_a_failure_if_its_service_turns_unhealthy_before_the_sync_has_gone_back) {
  for (const bool was_healthy : {false, true}) {
    ends.on_barred(now, in_phase(Phase::soaking), "first", was_healthy);
    StepRollout step{
        .prefix = "web/", .stages = "1", .memory = encode(in_phase(Phase::soaking)), .process = "first"};
    step.unhealthy = "web is critical";
    ends.on_refused_step(now + 1s, step);
    EXPECT_TRUE(ends.lacks_orderly_end("web/"));
    EXPECT_EQ(ends.may_have_failed(now + 1s, "web/"), was_healthy);
  }
}

TEST_F(EndOfBarredMember, is_not_told_if_its_sync_was_killed) {
  ends.on_barred(now, in_phase(Phase::soaking), "first", true);
  now += 11s;
  EXPECT_TRUE(ends.may_have_failed(now, "web/"));
  EXPECT_FALSE(is_told_after(in_phase(Phase::soaking), "second"));
  EXPECT_EQ(ends.failed_run(now, "web/"), 7u);
}

}  // namespace hearsay::services::rollout::test
