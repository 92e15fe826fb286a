// `kv sync` and `file sync` with --stages or --last-good. This connects the agent and the directory with
// services/rollout/follower, which decides.
#pragma once

#include <functional>

#include "cli/client/api_client.h"
#include "cli/sync/dir_sync.h"
#include "services/rollout/follower.h"

namespace hearsay::cli {

using Readiness = services::rollout::Machine::Readiness;

// What differs between keys and files.
struct StagedSource {
  std::string command;
  std::string prefix;  // of the keys
  // Whether a version can be applied, from its values and those of the last good one. Empty: it always can.
  std::function<Readiness(const Files& next, const Files& good)> readiness{};
  // Makes the values of a version what FileContents takes. Errors: it cannot be applied yet.
  std::function<Result<Files>(Files)> prepare = [](Files values) { return values; };
  // See Machine::lacks_part_of. Empty: a version is the same for all members.
  std::function<bool(const Files& values, const Tags& tags)> lacks_part{};
  // What the directory has of these values, and besides them. Empty: as above.
  std::function<RolloutFiles(const Files& values)> find_files{};
};

// Both return the exit status.
int run_staged(const SyncOptions& options, const StagedSource& source, DirSync& sync,
               const console::Interrupts& interrupts, Terminal& terminal);
int fetch_last_good(const SyncOptions& options, const StagedSource& source, DirSync& sync,
                    const console::Interrupts& interrupts, Terminal& terminal);

}  // namespace hearsay::cli
