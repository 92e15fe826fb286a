// The version that is under a prefix before its first sync starts. All members take it at once, and are watched.
//
// It is recorded as good as soon as one has applied it, and not only after the soak. Otherwise a second version
// could replace it first, and if that were bad, new machines would have nothing to run. Its trial stays the same,
// so a failure halts it before that record and afterwards.
#pragma once

#include "services/rollout/facts.h"

namespace hearsay::services::rollout {

// The run that a version has while there is no good one, without its records.
Run first_run_of(const std::string& version);
// The present version is such a one, and is not recorded yet.
bool is_present_first(const Facts& facts);
// The last good version is such a one.
bool is_good_first(const Facts& facts);
// A member on which the commands for the present version have failed, and are tried again; empty: none.
std::string member_retrying(const Facts& facts);
// Whether a sync that starts now is still one of the first, so that even with files of its own it needs no turn.
bool admits_first_syncs(const Facts& facts);

}  // namespace hearsay::services::rollout
