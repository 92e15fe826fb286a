// What a snapshot holds, and what it leaves out.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "cli/snapshot/file.h"

namespace hearsay::cli {

std::string snapshot_text(const Snapshot& snapshot, const Terminal& terminal);
boost::json::object snapshot_json(const Snapshot& snapshot);

}  // namespace hearsay::cli
