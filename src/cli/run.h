// The command line: finds the command, and runs it.
#pragma once

#include "cli/command.h"

namespace hearsay::cli {

// Returns the exit status of the process.
int run(int count, const char* const* words, Terminal& terminal);

}  // namespace hearsay::cli
