// What a command does if its agent says that it may lack some of the cluster's data (docs/autoscaling.md).
#pragma once

#include <string_view>

#include "cli/command.h"
#include "http/client.h"

namespace hearsay::cli {

// Errors: unreachable, if the agent is down, is not ready, or may lack some data.
Result<void> check_agent_complete(const ApiClient& client);
// Warns only once, because many commands read page by page.
void warn_if_incomplete(const http::Response& response);
// Whether there was such a warning.
bool was_incomplete();
// For a result that reads as if it were about the whole cluster. Warns if the agent belongs to a cluster that it
// has not met since it started.
void warn_if_alone(const ApiClient& client, Terminal& terminal);
// For a command that is about all keys with a prefix. Returns `status`, unless it may have missed some.
int fail_if_incomplete(Terminal& terminal, std::string_view command, int status);

}  // namespace hearsay::cli
