// `--wait applied`: follows rollouts until they are done or halted.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/client/api_client.h"

namespace hearsay::cli {

bool is_wait_for_applied(const std::optional<std::string>& wait);

class RolloutWait {
 public:
  // For the rollouts that have any of these keys. Call it before they are written. Errors: invalid_argument (the
  // timeout), not_found (there are none).
  static Result<RolloutWait> of_keys(const ApiClient& client, const std::vector<std::string>& keys,
                                     const std::optional<std::string>& timeout);
  // Prints the progress, or at the end the JSON. Returns the exit status.
  int follow(const ApiClient& client, std::string_view command, bool json, Terminal& terminal) const;

  std::vector<std::string> prefixes;
  std::optional<Duration> timeout;
};

// Who is left out or differs, and what to do next; a line for each.
std::string rollout_remarks(const api::Rollout& rollout);

}  // namespace hearsay::cli
