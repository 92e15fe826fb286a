#include "membership/trust/leaves.h"

#include <gtest/gtest.h>

namespace hearsay::trust {

TEST(Leaves, a_removal_needs_its_subject_the_permission_or_a_signature) {
  const struct {
    const char* what;
    RemovalFacts facts;
    bool leave;
    bool prune;
  } cases[] = {
      {"a limited member says it", {}, false, false},
      {"the subject says it", {.sender = {.is_subject = true}}, true, false},
      {"a member with the permission says it", {.sender = {.may_remove_members = true}}, true, true},
      {"a limited member has shown the signature", {.is_signed = true}, true, true},
      {"the subject runs release 0.4", {.subject_runs_old_release = true}, true, false},
  };
  for (auto [what, facts, leave, prune] : cases) {
    EXPECT_EQ(is_believed(facts), leave) << what;
    facts.removal = Removal::prune;
    EXPECT_EQ(is_believed(facts), prune) << what;
  }
}

}  // namespace hearsay::trust
