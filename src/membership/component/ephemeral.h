// Whether a member has said that it will never return (Config::ephemeral).
#pragma once

#include "base/types/ephemeral.h"
#include "membership/table/member_table.h"
#include "wire/serf.h"

namespace hearsay::component {

inline bool is_ephemeral(const table::MemberTable& members, MemberId id) {
  return hearsay::is_ephemeral(wire::decode_tags(members.meta(id)));
}

}  // namespace hearsay::component
