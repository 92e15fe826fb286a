#include "cli/client/incomplete.h"

#include <atomic>
#include <iostream>

#include "base/ascii.h"
#include "cli/client/api_client.h"

namespace hearsay::cli {
namespace {

std::atomic<bool> has_warned_of_incomplete;

}  // namespace

void warn_if_incomplete(const http::Response& response) {
  for (const auto& [name, why] : response.fields) {
    if (base::lower_case(name) == base::lower_case(api::kIncompleteField) &&
        !has_warned_of_incomplete.exchange(true))
      std::cerr << "warning: the answer may be incomplete: " << printable(why) << "\n";
  }
}

bool was_incomplete() { return has_warned_of_incomplete; }

int fail_if_incomplete(Terminal& terminal, std::string_view command, int status) {
  if (status != kDone || !was_incomplete()) return status;
  return report(terminal, command,
                {Errc::wrong_state, "only the keys that this agent has were covered, and there may be more",
                 "repeat the command on another member"});
}

}  // namespace hearsay::cli
