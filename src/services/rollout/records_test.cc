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

}  // namespace hearsay::services::rollout
