// Makes [[on]] tables of an entry of Serf's `event_handlers`: "[FILTER,...=]SHELL LINE".
// Source: Serf, cmd/serf/command/agent/event_handler.go and invoke.go.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/config/config.h"
#include "hearsay/result.h"

namespace hearsay::agent {

struct SerfHandler {
  std::vector<settings::Table> tables;  // at most one each for members, events and queries
  std::vector<std::string> patterns;    // filters whose * or ? is an ordinary character for Serf, but not for us
};

// Errors: invalid_argument (an unknown filter).
Result<SerfHandler> read_serf_handler(std::string_view line);

}  // namespace hearsay::agent
