// Errors that both membership protocols answer to commands.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/utf8.h"
#include "hearsay/config.h"
#include "hearsay/result.h"
#include "membership/table/member_table.h"

namespace hearsay::component {

using base::in_quotes;

inline Error no_member(std::string_view name) {
  return {Errc::not_found, "no member is called " + in_quotes(name),
          "`hearsay members` lists those that this agent knows"};
}

// Why ForceLeave refuses this name, whatever the member's status. None: it may go on.
inline std::optional<Error> not_forced(const table::MemberTable& members, std::string_view name) {
  const MemberId id = members.find(name);
  if (!id.valid()) return no_member(name);
  if (!members.is_self(id)) return std::nullopt;
  return Error{Errc::invalid_argument, in_quotes(name) + " is this agent itself", "`hearsay leave` makes it leave"};
}

}  // namespace hearsay::component
