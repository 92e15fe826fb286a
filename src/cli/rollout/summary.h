// What commands say about a rollout, beside its line. Every count comes from the members' own reports.
#pragma once

#include <string>
#include <vector>

#include "api/types/rollouts.h"
#include "hearsay/rollouts.h"

namespace hearsay::cli {

inline bool is_in_state(const api::Rollout& rollout, Rollout::State state) {
  return rollout.now.state == name_of(state);
}
inline bool is_in_state(const api::RolloutMember& member, Rollout::MemberState state) {
  return member.state == name_of(state);
}
// It is halted or aborted.
bool is_taken_back(const api::Rollout& rollout);
// The agent may have left its cluster. Its orders would then be about a rollout that has long continued without it.
bool advises_join(const api::Rollout& rollout);

// These three name members that are up.
std::vector<std::string> members_with_good(const api::Rollout& rollout);
std::vector<std::string> members_lacking_good(const api::Rollout& rollout);
// After a halt: those that still have the version, or are leaving it.
std::vector<std::string> members_not_back(const api::Rollout& rollout);

// Who has which version in the end.
std::string rollout_result(const api::Rollout& rollout);
// Who is left out or differs, and what to do next; a line for each.
std::string rollout_remarks(const api::Rollout& rollout);

}  // namespace hearsay::cli
