#include "services/rollout/own_end.h"

#include <gtest/gtest.h>

namespace hearsay::services::rollout::test {

using namespace std::chrono_literals;

class EndOfBarredMember : public testing::Test {
 protected:
  bool is_told_after(const Report& report) {
    ends.on_refused_step(now, {.prefix = "web/", .stages = "1", .memory = encode(report)});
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

TEST_F(EndOfBarredMember, is_published_by_a_restarted_agent_only_when_the_sync_has_gone_back) {
  StepRollout step{.prefix = "web/", .stages = "1", .memory = encode(in_phase(Phase::soaking))};
  const Report trying = ends.report_to_pass_on(step).value();
  EXPECT_EQ(trying.phase, Phase::soaking);
  EXPECT_FALSE(trying.has_ended);
  EXPECT_FALSE(ends.report_to_pass_on(step)) << "nothing has changed";
  step.has_gone_back = true;
  EXPECT_TRUE(ends.report_to_pass_on(step).value().has_ended);
}

TEST_F(EndOfBarredMember, is_told_by_a_restarted_agent_only_if_the_sync_has_left_the_trial_by_itself) {
  EXPECT_FALSE(is_told_after(saved)) << "it may be a backup";
  saved.is_edited = true;
  for (const Phase phase : {Phase::announced, Phase::applying, Phase::soaking, Phase::passed, Phase::failed})
    EXPECT_FALSE(is_told_after(in_phase(phase))) << name_of(phase);
  saved.halted.trial = "run.0";
  EXPECT_FALSE(is_told_after(saved));
  saved.halted.trial.clear();
  EXPECT_TRUE(is_told_after(saved));
}

TEST_F(EndOfBarredMember, is_not_told_if_its_service_was_unhealthy_until_it_went_back) {
  for (const char* unhealthy : {"", "web is critical"}) {
    ends.on_accepted_step("web/");
    const std::string memory = encode(in_phase(Phase::soaking));
    ends.on_refused_step(now, {.prefix = "web/", .stages = "1", .memory = memory, .unhealthy = "web is starting"});
    ends.on_refused_step(now, {.prefix = "web/", .stages = "1", .memory = memory, .unhealthy = unhealthy});
    Report gone_back = saved;
    gone_back.is_edited = true;
    EXPECT_EQ(is_told_after(gone_back), *unhealthy == 0);
    EXPECT_TRUE(ends.with_doubt(gone_back).note.ends_with(unhealthy));
  }
}

TEST_F(EndOfBarredMember, is_not_told_if_going_back_has_failed) {
  saved.is_edited = saved.has_ended = true;
  ends.on_refused_step(now, {.prefix = "web/", .stages = "1", .memory = encode(saved), .fault = "exit status 1"});
  EXPECT_FALSE(is_told_after(saved)) << "a new process of the sync has forgotten that";
  EXPECT_FALSE(ends.with_doubt(saved).has_ended);
  EXPECT_TRUE(ends.with_doubt(saved).note.ends_with("exit status 1"));
}

}  // namespace hearsay::services::rollout::test
