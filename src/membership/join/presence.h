// Tells whether a member, or this node itself, is at an address. Then there is no need to contact it.
#pragma once

#include <algorithm>

#include "membership/component/context.h"

namespace hearsay::join {

// Returns true if a connection to this address reaches this node itself.
inline bool is_self(const Config& config, const Address& address) {
  return same_place(config.advertise, address) || std::ranges::any_of(config.also_at, [&](const Address& own) {
           const bool is_served = own.is_unspecified() && (address.is_v4() || !own.is_v4());
           const bool is_local = address.is_loopback() || address.is_unspecified();
           return same_place(own, address) || (is_served && is_local && own.port == address.port);
         });
}

inline bool is_there(const component::Context& context, const Address& address) {
  bool found = is_self(context.config, address);
  context.members.for_each_at(address,
                              [&](MemberId id) { found |= table::is_up(context.members.row(id).verdict); });
  for (const auto& [id, outside] : context.members.zones().outside())
    found |= same_place(outside, address) && table::is_up(context.members.row(id).verdict);
  return found;
}

}  // namespace hearsay::join
