// Decides which lines about a running rollout are worth printing.
#pragma once

#include <map>
#include <string>

namespace hearsay::cli {

struct RolloutProgress {
  std::string line;
  std::map<std::string, std::string> states;  // by member
};

// The agent names the first members of its queue, whose order may change during a stage. So a line with other
// names is news only if the state of a member has changed, too.
bool is_same_progress(const RolloutProgress& before, const RolloutProgress& now);

}  // namespace hearsay::cli
