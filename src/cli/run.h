// The command line: finds the command, and runs it.
#pragma once

#include "cli/command.h"

namespace hearsay::cli {

// Returns the exit status of the process.
int run(int count, const char* const* words, Terminal& terminal);
// Parses the arguments as run() does, but does not run the command. Returns kDone or kUsage.
int check_usage(int count, const char* const* words, Terminal& terminal);

}  // namespace hearsay::cli
