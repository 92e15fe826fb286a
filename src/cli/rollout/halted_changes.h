// A version is everything under its prefix, so a write after a halt also tries the halted changes again.
#pragma once

#include <set>
#include <string>

#include "cli/client/api_client.h"

namespace hearsay::cli {

// Names the keys in which the present version differs from the last good one, although the command has not written
// them. Empty: there are none, or the agent does not tell.
std::string warning_of_halted_changes(const ApiClient& client, const api::Rollout& rollout,
                                      const std::set<std::string>& written_keys);

}  // namespace hearsay::cli
