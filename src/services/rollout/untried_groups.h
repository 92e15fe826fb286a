// A version can pass while one of its groups has no member, or all groups that are scaled to zero would stop every
// deployment. The change for that group is then a part of the last good version, but nobody has tried it. So the
// record of that version names the group, and so do those of later versions, until a member of it has passed.
//
// Until then, new machines of the group do not take their first files at once. They are late members, whose
// fallback is an empty directory, and the group has a first stage in each later version.
#pragma once

#include <set>
#include <string>

#include "services/rollout/queue.h"

namespace hearsay::services::rollout {

// For the record of the present version, as it becomes good. `queue` is that of its stages.
std::set<std::string> groups_left_untried(const Facts& facts, const Queue& queue);
// Those of Facts::untried_groups that have passed by now. `queue` is that of the late members.
TriedGroups newly_tried_groups(const Facts& facts, const Queue& queue);

}  // namespace hearsay::services::rollout
