// Continues where a Serf agent has ended: its snapshot gives the peers to rejoin and the clocks, which say which
// events it has handled.
//
// The snapshot is only read, so that Serf can start from it again. Its contents go into the state of our data
// directory. From then on that state is the newer one, until a Serf agent writes the snapshot again.
// Source: Serf, serf/snapshot.go.
#pragma once

#include "agent/config/config.h"
#include "agent/log/log.h"
#include "hearsay/result.h"

namespace hearsay::agent {

// Reads `serf_snapshot` if a start would, and changes nothing. Errors: io, too_large, invalid_argument (damaged).
Result<void> check_serf_snapshot(const AgentConfig& config);

// Applies `serf_snapshot` and `rejoin_after_leave` to the saved state. Call it before the data directory is opened.
// Errors: those above, and those of DataDir.
Result<void> prepare_saved_state(const AgentConfig& config, Log& log);

}  // namespace hearsay::agent
