#include "services/rollout/barred_word.h"

#include "services/rollout/fleet_test.h"
#include "services/rollout/plan.h"

namespace hearsay::services::rollout::test {

// The member a has lost its permission in its soak.
class BarredInSoak : public RolloutFleet {
 protected:
  BarredInSoak() {
    set("a", Phase::soaking);
    set("a", Presence::unsure);
    barred.is_barred = true;
    barred.report.started = 7;
    barred.report.has = barred.report.tried = "new";
    failed = barred.report;
    failed.phase = Phase::failed;
    failed.note = "web is critical";
  }
  Rollout::Member row() const { return with_member_rows(facts, verdict()).members.at(0); }

  Participant& barred = facts.members.at("a");
  Report failed;
};

TEST_F(BarredInSoak, its_failure_halts_the_version_with_its_cause) {
  believe_barred_report(barred, failed, false);
  believe_failed_run(barred, 7);
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
  EXPECT_EQ(verdict().failure.failure, "a: web is critical");
  EXPECT_TRUE(row().note.contains("web is critical"));
}

TEST_F(BarredInSoak, its_hand_over_alone_halts_the_version) {
  believe_failed_run(barred, 7);
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(BarredInSoak, it_is_not_believed_about_another_run_or_trial) {
  failed.started = 8;
  believe_barred_report(barred, failed, false);
  believe_failed_run(barred, 8);
  failed.started = 7;
  failed.trial = "other";
  believe_barred_report(barred, failed, false);
  EXPECT_NE(verdict().due, Verdict::Due::halt);
}

TEST_F(BarredInSoak, it_is_not_believed_without_a_turn) {
  set("a", Phase::waiting);
  believe_barred_report(barred, failed, false);
  believe_failed_run(barred, 7);
  EXPECT_NE(verdict().due, Verdict::Due::halt);
}

TEST_F(BarredInSoak, it_is_believed_that_it_has_begun_if_it_had_the_turn) {
  const Report soaking = barred.report;
  set("a", Phase::waiting);
  set("a", Presence::departed);
  EXPECT_EQ(revise_plan(facts).order.front(), "a") << "its word may still be on the way";
  believe_barred_report(barred, soaking, false);
  EXPECT_EQ(barred.report.phase, Phase::waiting);
  believe_barred_report(barred, soaking, true);
  believe_barred_report(barred, failed, true);
  EXPECT_EQ(verdict().failure.failure, "a: web is critical");
}

TEST_F(BarredInSoak, it_is_not_said_to_be_down_while_its_agent_runs) {
  set("a", Presence::removed);
  barred.is_agent_up = true;
  EXPECT_EQ(verdict().failure.failure,
            "a lost its permission after it had begun to apply the version, and its agent has restarted without "
            "confirming a clean rollback");
  barred.has_said_farewell = true;
  EXPECT_TRUE(verdict().failure.failure.contains("its agent has ended"));
  barred.is_agent_up = barred.has_said_farewell = false;
  EXPECT_TRUE(verdict().failure.failure.ends_with("and is now down or revoked"));
}

TEST_F(BarredInSoak, its_failure_counts_after_it_has_passed) {
  set("a", Phase::passed);
  believe_barred_report(barred, failed, false);
  EXPECT_EQ(verdict().due, Verdict::Due::halt);
}

TEST_F(BarredInSoak, it_keeps_its_place_while_it_goes_back_even_if_it_has_passed) {
  set("a", Phase::passed);
  set("a", Presence::departed);
  EXPECT_EQ(revise_plan(facts).order.front(), "a");
  set("a", Presence::departed, kAbsentWait);
  EXPECT_EQ(revise_plan(facts).order.front(), "b");
}

TEST_F(BarredInSoak, the_doubt_of_its_agent_blocks_the_rollout_with_its_cause) {
  barred.lacks_result = true;
  failed.phase = Phase::waiting;
  failed.note = "going back has failed";
  believe_barred_report(barred, failed, false);
  EXPECT_EQ(verdict().rollout.line(),
            "blocked in stage 1 of 3: a has lost its permission, and going back has failed");
}

TEST_F(BarredInSoak, it_may_have_the_version_until_its_agent_says_that_its_sync_goes_back) {
  EXPECT_EQ(row().version, "");
  EXPECT_EQ(row().last_tried, "new");
  failed.has_ended = true;
  believe_barred_report(barred, failed, false);
  EXPECT_EQ(row().last_tried, "new") << "its sync has ended, and kept the version";
  failed.has.clear();
  believe_barred_report(barred, failed, false);
  EXPECT_EQ(row().last_tried, "");
}

}  // namespace hearsay::services::rollout::test
