// Whether a member that still counts as up is known not to run at the moment.
#pragma once

#include "membership/table/member_table.h"

namespace hearsay::component {

// It has said that it restarts, its process was found paused, or its port refuses. Messages to it are wasted.
inline bool seems_stopped(const table::MemberTable& members, Time now, MemberId id) {
  return members.row(id).refuses || members.is_excused(now, id);
}

// It counts as up, and has not said that it shuts down.
inline bool may_be_running(const table::MemberTable& members, MemberId id) {
  return id.valid() && table::is_up(members.row(id).verdict) && !members.has_said_farewell(id);
}

}  // namespace hearsay::component
