// Reads and prints `[[leader]]` tables.
#pragma once

#include <optional>
#include <string>

#include "agent/settings.h"

namespace hearsay::agent {

std::optional<Complaint> read_elections(AgentConfig& config, const Given& given);
// Reports a voter without a disk, an even number of voters, and an address that is only a port.
void check_elections(Loaded& loaded);
std::string show_elections(const AgentConfig& config);

}  // namespace hearsay::agent
