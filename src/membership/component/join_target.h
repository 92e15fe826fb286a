// How a member is named in a join.
#pragma once

#include <string>

#include "membership/table/member_table.h"

namespace hearsay::component {

// With its name, because another node may have the address now. A join skips a bare address whose member is up.
inline std::string join_target(const table::MemberTable& members, MemberId member) {
  return std::string(members.name(member)) + "/" + to_string(members.address(member));
}

}  // namespace hearsay::component
