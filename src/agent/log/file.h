// Opens the log's file anew after logrotate has renamed it. The file is the one that standard error was redirected
// to when the agent started, as in `hearsay agent 2>>agent.log`.
#pragma once

#include <string>

#include "hearsay/result.h"

namespace hearsay::agent {

// Empty if standard error is a terminal, a pipe, the journal, or a file without a name.
std::string log_file_path();

// Lets standard error write to the file at `path`, and makes that if it is missing. Standard output follows if it
// was the same file. Does nothing if `path` is still the open file. Blocks as long as the disk does.
Result<void> reopen_log_file(const std::string& path);

}  // namespace hearsay::agent
