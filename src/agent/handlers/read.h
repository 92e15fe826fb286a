// Reads and prints `[[on]]` tables.
#pragma once

#include <optional>
#include <string>

#include "agent/settings.h"

namespace hearsay::agent {

// Also checks that the programs exist.
std::optional<Complaint> read_handlers(AgentConfig& config, const Given& given);
std::string show_handlers(const AgentConfig& config);

}  // namespace hearsay::agent
