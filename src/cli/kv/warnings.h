// Warnings of the older commands, where they do something else than `hearsay kv deploy` would.
#pragma once

#include <string>
#include <vector>

#include "cli/client/api_client.h"

namespace hearsay::cli {

// For `kv put --dir`: .git is included, modes are lost, and other keys stay. Both paths end with a slash.
void warn_of_put_dir(const ApiClient& client, const std::string& dir, const std::string& prefix,
                     const std::vector<api::KvChange>& changes, Terminal& terminal);
// For deletions by a prefix: "web" also selects "web-dev/a".
void warn_of_neighbours(const std::string& prefix, const std::vector<std::string>& deleted, Terminal& terminal);

}  // namespace hearsay::cli
