// The options --wait and --timeout of commands that inform all members, and the result of waiting.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "api/types/common.h"
#include "cli/command.h"
#include "hearsay/result.h"

namespace hearsay::cli {

struct WaitingOptions {
  std::optional<std::string> wait;
  std::optional<std::string> timeout;
};
void add_waiting_options(CLI::App& app, WaitingOptions& options, const std::string& help);

// Adds the options to the body. Returns how long the agent's answer may take. Errors: invalid_argument.
Result<std::chrono::milliseconds> put_waiting(api::WaitFor& body, const WaitingOptions& options);

// Texts for the result of waiting, as in "held by 3 of 3 members after 20 ms".
struct WaitingText {
  std::string done;     // "held by "
  std::string missing;  // "not known to hold it: "
  std::string others;   // " more cannot hold it: they run no hearsay"
};
void print_waiting(Terminal& terminal, const std::optional<api::WaitResult>& result, const WaitingText& options);
// Returns the exit status. If the wait failed, prints the reason.
// A failure comes with a warning if the agent is without its cluster.
int report_failed_wait(Terminal& terminal, std::string_view command, const api::WaitResult& result,
                       const ClientOptions& agent);
// The same, but a share of the members is not reached if the agent has only itself, and says that it may lack
// others.
int report_waiting(Terminal& terminal, std::string_view command, const std::optional<api::WaitResult>& result,
                   const WaitingOptions& options, const ClientOptions& agent);
// A share such as "all" counts only the members that are up. Call this when it is reached, to name the others,
// or to say that the agent is without its cluster.
void warn_of_uncounted(Terminal& terminal, const std::optional<std::string>& wait, const ClientOptions& agent);
// Ask this before a look at the members that the user has not asked for, because the agent would log a refusal.
bool may_read_members(const ApiClient& client);

}  // namespace hearsay::cli
