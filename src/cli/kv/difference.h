// What `hearsay kv deploy` changes, for people and as JSON.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "cli/command.h"
#include "cli/sync/wanted_files.h"

namespace hearsay::cli {

enum class DifferenceDetail : std::uint8_t { names, lines };

// The lines of private files are never shown, because this text often ends up in the log of a build server.
std::string difference_text(const Files& before, const Files& after, DifferenceDetail detail,
                            const Terminal& terminal);
// The paths in the lists "added", "changed" and "deleted".
boost::json::object difference_json(const Files& before, const Files& after);

}  // namespace hearsay::cli
