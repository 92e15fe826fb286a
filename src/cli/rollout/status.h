// Asks the agent for the rollout of exactly one prefix. Its route also lists those of the prefixes below.
#pragma once

#include <string>

#include "cli/client/api_client.h"

namespace hearsay::cli {

// Errors: not_found (no member takes part), and those of the client.
Result<api::Rollout> ask_rollout_status(const ApiClient& client, const std::string& prefix);

}  // namespace hearsay::cli
