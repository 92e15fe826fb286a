// An agent that has just been cut off still shows the old reports of the others. So where no new report shows that
// a write or an order has arrived, commands ask the members.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/api_client.h"

namespace hearsay::cli {

struct RolloutHolders {
  enum class Share : std::uint8_t { too_few, half, most };
  // Whether the members that are missing cannot continue a rollout by themselves. Half of them could, with the
  // writer of any version that is the latest one to them.
  bool can_stop_rollout() const { return share == Share::most || (share == Share::half && has_writers); }
  // Such a half is enough for a success, but not while the status still counts the others as well.
  bool confirm_status() const { return can_stop_rollout() && (share == Share::most || !misses_member_shown_up); }
  // "missing are n1 and n2", or why that is not known.
  std::string who_is_missing() const;

  Share share = Share::too_few;        // of the participants that have confirmed
  std::vector<std::string> missing{};  // the others, unless they are skipped, or have left or shut down
  bool has_writers = false;            // all since the last good version
  bool misses_member_shown_up = false;
  bool is_agent_too_old = false;  // it is of release 0.4, so its status had to do
  std::optional<Error> error{};   // the agent has refused the question, or has not answered
};
inline constexpr const char* kNotAskedWarning =
    "warning: this agent is too old to ask the members whether they have got this, and it may be cut off; look at "
    "`hearsay rollout status` on another one\n";

// Takes up to 2 s.
RolloutHolders ask_rollout_holders(const ApiClient& client, const api::Rollout& rollout);

}  // namespace hearsay::cli
