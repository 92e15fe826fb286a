// `kv sync` and `file sync` with --once --last-good, for boot scripts.
#pragma once

#include "cli/sync/staged.h"

namespace hearsay::cli {

// Returns the exit status.
int fetch_last_good(const SyncOptions& options, const StagedSource& source, DirSync& sync,
                    const console::Interrupts& interrupts, Terminal& terminal);

}  // namespace hearsay::cli
