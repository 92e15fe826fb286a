// Makes the plan of the present version, and revises it when members come and go. Members never close up by their
// own view of who is there, because two of them could then take the same turn. They wait for the revised plan.
#pragma once

#include "services/rollout/known_ends.h"
#include "services/rollout/queue.h"

namespace hearsay::services::rollout {

// The members that were up when the version came, in their usual order (turn_order.h).
Plan make_plan(const Facts& facts);
// The plan as it should be now. REQUIRES: there is one, and `queue` is its planned_queue().
Plan revise_plan(const Facts& facts, const Queue& queue);
inline Plan revise_plan(const Facts& facts) { return revise_plan(facts, planned_queue(facts)); }
// Whether other members are up, but the plan has none of them. REQUIRES: as for revise_plan().
bool is_left_to_newcomers(const Facts& facts, const Queue& queue, const std::string& self);
// The present plan, in which members that had gone and are up again count. REQUIRES: there is one.
Plan plan_with_returned_members(const Facts& facts);
// The same with these ends, as far as it still counts their members. REQUIRES: there is one.
Plan plan_with_ends(const Facts& facts, const EndsByName& ends);

}  // namespace hearsay::services::rollout
