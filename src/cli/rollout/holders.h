// An agent that has just been cut off still shows the old reports of the others. So where no new report shows that
// a write or an order has arrived, commands ask the members.
#pragma once

#include <string>
#include <vector>

#include "cli/client/api_client.h"

namespace hearsay::cli {

struct RolloutHolders {
  bool are_enough = false;             // those that have confirmed are the rollout's share, or all that are left
  std::vector<std::string> missing{};  // the other participants, except those that have left or shut down
};
// Takes up to 2 s.
RolloutHolders ask_rollout_holders(const ApiClient& client, const api::Rollout& rollout);

}  // namespace hearsay::cli
