// A version may shut its machine down, or an autoscaler may end a machine that the version has made unhealthy. In
// the stages, the plan counts such ends. Late members have no plan, and the report of an ephemeral machine is soon
// forgotten, so each of their ends gets a record.
//
// The version has passed its stages. So an end counts only while the machine's change is untried, or for an hour if
// the machine had turned unhealthy. A machine that has returned counts its interruptions by itself.
#pragma once

#include <vector>

#include "services/rollout/facts.h"

namespace hearsay::services::rollout {

// Late turns go on for as long as a version is the last good one, so rare accidents must not add up to a halt.
inline constexpr Duration kUnhealthyEndCounted = std::chrono::hours(1);

// Those that only the last reports of the members show.
std::vector<LateEnd> unrecorded_late_ends(const Facts& facts);
// Those that count against the last good version, with or without a record. Each machine has at most one.
std::vector<LateEnd> counted_late_ends(const Facts& facts);

}  // namespace hearsay::services::rollout
