// A write replaces a halted version, but keeps its other changes. If one of those is only for a group, and the
// group's machines have ended meanwhile, the new version would pass on the other members alone. The next machines
// of the group would then get the very change that has failed. So such a change is suspect until its group has
// passed.
#pragma once

#include <set>
#include <string>

#include "services/rollout/queue.h"

namespace hearsay::services::rollout {

// For the present version, as it is halted. `failed` is the member that has halted it, or empty.
std::set<std::string> suspects_of_halt(const Facts& facts, const Queue& queue, const std::string& failed);
// For the last good version: its untried changes that have had their turn.
std::set<std::string> suspects_of_late_halt(const Facts& facts, const Queue& queue);
// An operator may have seen a fault in any of its changes, also in one that has passed its checks.
std::set<std::string> suspects_of_abort(const Facts& facts);

// Whether the present version has a suspect change that has yet to pass. An operator who resumes a version has
// decided on its own changes, so only other versions count.
bool awaits_suspect_group(const Facts& facts, const Queue& queue);

}  // namespace hearsay::services::rollout
