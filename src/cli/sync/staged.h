// `kv sync` and `file sync` with --stages. This connects the agent and the directory with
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
  // Whether a version can be applied, from its values, and from those and the untried groups of the last good one.
  // Empty: it always can.
  std::function<Readiness(const Files& next, const Files& good, const std::vector<std::string>& untried)>
      readiness{};
  // Makes the values of a version what FileContents takes. Errors: it cannot be applied yet.
  std::function<Result<Files>(Files)> prepare = [](Files values) { return values; };
  // See Machine::lacks_part_of. Empty: a version is the same for all members.
  std::function<bool(const Files& values, const Tags& tags)> lacks_part{};
  // What the directory has of these values, and besides them. Empty: as above.
  std::function<RolloutFiles(const Files& values)> find_files{};
};

// Where the directory has StepRollout::memory.
std::string memory_path(const DirSync& sync);
Files files_of(const api::RolloutValues& answer);

// Both return the exit status.
int run_staged(const SyncOptions& options, const StagedSource& source, DirSync& sync,
               const console::Interrupts& interrupts, Terminal& terminal);
// For a boot script: takes part only until the directory has its first files.
int fetch_in_turn(const SyncOptions& options, const std::string& stages, const StagedSource& source, DirSync& sync,
                  const console::Interrupts& interrupts, Terminal& terminal);

}  // namespace hearsay::cli
