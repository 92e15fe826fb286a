// Reads and prints `[[leader]]` tables.
#pragma once

#include <optional>
#include <string>

#include "agent/settings.h"

namespace hearsay::agent {

std::optional<Complaint> read_elections(AgentConfig& config, const Given& given);
std::string show_elections(const AgentConfig& config);

}  // namespace hearsay::agent
