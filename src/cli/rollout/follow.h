// `--wait applied`: follows rollouts until they are done or halted.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/client/api_client.h"

namespace hearsay::cli {

bool is_wait_for_applied(const std::optional<std::string>& wait);
// For the commands whose --wait takes "applied" as well as a number of members.
std::optional<Error> validate_wait(const std::optional<std::string>& wait);
// Reports an error of RolloutWait::of_keys, and returns the exit status.
int report_unfollowed(Terminal& terminal, std::string_view command, const Error& error);

struct Receivers {
  // They have reported that they have the version. Those that are down now had passed with it.
  std::vector<api::RolloutMember> members{};
  bool is_return = false;  // to the last good values, which need no further proof
};

// Whether a write has reached the members that it is for.
struct Delivery {
  std::vector<std::string> awaited{};  // these will still apply it
  std::optional<Error> error{};
  std::string warning{};
};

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
  std::vector<std::string> unstaged_keys{};     // under none of the prefixes
  std::set<std::string> unfinished_prefixes{};  // before the write, these did not have their last good values
  std::set<std::string> stopped_prefixes{};     // those of them whose version was halted or aborted
  std::set<std::string> written_keys{};
  // Whether the command's own write is still in force under this prefix. Empty: it has written nothing.
  std::function<Result<bool>(const std::string& prefix)> is_still_written{};
  // Asked when the version is done, which it may be by other changes alone. Empty: the write means the same for all
  // members.
  std::function<Delivery(const Receivers& receivers)> check_delivery{};
};

}  // namespace hearsay::cli
