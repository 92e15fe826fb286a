// `kv sync --stages` and `file sync --stages`: asks the agent which version this member should have, applies it,
// and says how that went. The agent decides (services/rollout).
#pragma once

#include <functional>

#include "cli/client/api_client.h"
#include "cli/sync/dir_sync.h"

namespace hearsay::cli {

// What differs between keys and files.
struct StagedSource {
  std::string command;
  std::string prefix;  // of the keys
  // Why the present version cannot be applied yet; empty: it can.
  std::function<std::string()> not_ready = [] { return std::string(); };
  // Makes the values of a version what FileContents takes. Errors: it cannot be applied yet.
  std::function<Result<Files>(Files)> prepare = [](Files values) { return values; };
};

// Returns the exit status.
int run_staged(const SyncOptions& options, const StagedSource& source, DirSync& sync,
               const console::Interrupts& interrupts, Terminal& terminal);

}  // namespace hearsay::cli
