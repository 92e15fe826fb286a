// Says in words why voters do not vote, and what cures it.
#pragma once

#include <string>
#include <vector>

#include "services/voting/candidate.h"
#include "services/voting/voter.h"

namespace hearsay::services::voting {

// What this member knows: of its own voter, and of the voters that it asks. `voter` and `candidate` may be null.
// `strangers`: the voters that are no members.
std::vector<std::string> warnings_of(Time now, const Terms& terms, const Voter* voter, const Candidate* candidate,
                                     const std::vector<std::string>& strangers);

}  // namespace hearsay::services::voting
