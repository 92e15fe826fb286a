// The large files that a copy of the store announces, and their contents on an agent.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/snapshot/file.h"

namespace hearsay::cli {

// The present ones and the last good ones, by the ids of their contents.
std::map<std::string, api::FileInfo> files_announced_in(const StoreCopy& store);
// The names of those whose contents the snapshot lacks.
std::vector<std::string> files_missing_in(const Snapshot& snapshot);

// Errors: those of the agent.
Result<bool> agent_holds(const ApiClient& client, const api::FileInfo& file);
// Gives the contents to the agent, without announcing them. `progress` gets the size of each part.
Result<void> upload_contents(const ApiClient& client, const SnapshotReader& reader, const api::FileInfo& file,
                             const std::function<void(std::size_t)>& progress);

}  // namespace hearsay::cli
