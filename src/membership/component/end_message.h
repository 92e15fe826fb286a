// The message that tells of a member's end.
#pragma once

#include "membership/table/member_table.h"
#include "wire/messages.h"

namespace hearsay::component {

// If it has left, the message has the signature for that, so that it is believed without the leave intent.
inline wire::Dead end_message(const table::MemberTable& members, const table::DeadClaim& end) {
  wire::Dead message{end.incarnation, end.name, end.from};
  const auto leave = members.signed_leaves().find(end.name);
  if (end.from == end.name && leave != members.signed_leaves().end()) message.extension = leave->second.encoded;
  return message;
}

}  // namespace hearsay::component
