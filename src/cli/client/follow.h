// Follows a stream of an agent until Ctrl-C. Reconnects if the stream is lost.
#pragma once

#include <functional>
#include <string>

#include "cli/command.h"
#include "cli/options.h"
#include "console/interrupts.h"
#include "http/client.h"

namespace hearsay::cli {

struct Stream {
  std::string command;  // the command's name for messages: "monitor"
  // The request for the first connection, and for later ones.
  std::function<http::Call(bool again)> request;
  std::function<bool(const http::Client::Event&)> take;  // false: end the stream
  std::string again;                                     // printed after a reconnection
  const console::Interrupts* interrupts = nullptr;       // if the caller already handles Ctrl-C
  bool patient = false;                                  // waits for an agent that does not run yet
};
// Returns the exit status.
int follow(const ClientOptions& options, const Stream& stream, Terminal& terminal);

// Follows the agent's notices, beginning with the last `last` past ones. Calls `show` with the JSON of each.
int follow(const ClientOptions& options, unsigned last, const std::function<void(const std::string&)>& show,
           Terminal& terminal);

}  // namespace hearsay::cli
