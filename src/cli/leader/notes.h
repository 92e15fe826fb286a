// Reads what programs that announce a leader have noted in the shared configuration: leaders/NAME/status says how
// things stand, and leaders/NAME/history/EPOCH why that epoch began.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/client/api_client.h"
#include "hearsay/result.h"

namespace hearsay::cli {

struct LeaderNote {
  std::string name;
  std::uint64_t epoch = 0;
  std::string text;
};

// Sorted by name and epoch. An empty name reads those of all names. Errors: those of the agent.
Result<std::vector<LeaderNote>> read_leader_history(const ApiClient& client, const std::string& name);
// Empty: there is none, or the agent does not tell it.
std::string read_leader_status(const ApiClient& client, const std::string& name);
// Whether the member's name is one of its words.
bool mentions(const LeaderNote& note, const std::string& member);
// "epoch 7: TEXT", fit for a terminal.
std::string line_of(const LeaderNote& note);

}  // namespace hearsay::cli
