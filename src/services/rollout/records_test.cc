#include "services/rollout/records.h"

#include <gtest/gtest.h>

#include <string>

namespace hearsay::services::rollout {

TEST(RolloutRecords, a_failed_rollback_that_a_release_has_saved_is_not_noted_again) {
  const std::string note = "going back has failed, too: disk full; before: no reload";
  auto report = decode<Report>("phase failed\nnote " + note + "\n");
  note_failed_rollback(report, "another error");
  EXPECT_EQ(report.note, note);
}

TEST(RolloutRecords, a_failed_rollback_is_forgotten_when_it_succeeds) {
  Report report{.note = "no reload; before: something"};
  note_failed_rollback(report, "disk full");
  for (int time = 0; time < 2; ++time) {
    forget_failed_rollback(report);
    EXPECT_EQ(report.note, "no reload; before: something");
  }
}

}  // namespace hearsay::services::rollout
