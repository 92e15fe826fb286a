// Handles signals from the start of an agent. It may inherit blocked signals from its parent, and may be asked to
// reload before it has read its configuration.
#pragma once

namespace hearsay::agent {

// Call at the beginning of main(). Holds SIGHUP back until take_signals(), and unblocks all others. Ignores SIGUSR1
// and SIGUSR2, with which tools that rotate logs ask for a reopened file; here SIGHUP does that.
void hold_signals();

// Call when SIGHUP has a handler.
void take_signals();

}  // namespace hearsay::agent
