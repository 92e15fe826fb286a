// An agent that has just been cut off still shows the old reports of the others. So where no new report shows that
// a write or an order has arrived, commands ask the members.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/client/api_client.h"

namespace hearsay::cli {

struct RolloutHolders {
  enum class Share : std::uint8_t { too_few, half, most };
  // Whether the members that are missing cannot continue the rollout by themselves.
  bool can_stop_rollout() const { return share == Share::most || (share == Share::half && has_writer); }
  // Half is enough for a success, but not while the status still counts the others as well.
  bool confirm_status() const { return share == Share::most || (share == Share::half && !misses_member_shown_up); }

  Share share = Share::too_few;        // of the participants that have confirmed
  std::vector<std::string> missing{};  // the others, unless they are skipped, or have left or shut down
  bool has_writer = false;             // of the present version
  bool misses_member_shown_up = false;
  bool were_asked = true;  // false: the agent is of release 0.4, so its status had to do
};
inline constexpr const char* kNotAskedWarning =
    "warning: this agent is too old to ask the members whether they have got this, and it may be cut off; look at "
    "`hearsay rollout status` on another one\n";

// Takes up to 2 s.
RolloutHolders ask_rollout_holders(const ApiClient& client, const api::Rollout& rollout);

}  // namespace hearsay::cli
