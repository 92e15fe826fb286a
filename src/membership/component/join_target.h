// How a member is named in a join.
#pragma once

#include <string>
#include <string_view>

#include "membership/table/member_table.h"

namespace hearsay::component {

// With its name, because another node may have the address now. A join skips a bare address whose member is up.
inline std::string join_target(std::string_view name, const Address& address) {
  return std::string(name) + "/" + to_string(address);
}

inline std::string join_target(const table::MemberTable& members, MemberId member) {
  return join_target(members.name(member), members.address(member));
}

}  // namespace hearsay::component
