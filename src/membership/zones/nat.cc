#include "membership/zones/nat.h"

namespace hearsay::zones {

Address Nat::outward(const Address& to) const {
  for (const auto& [id, outside] : members_->zones().outside()) {
    if (!members_->is_far(id) || members_->address(id) != to) continue;
    // A member that is down may have a successor at its address.
    if (table::is_up(members_->row(id).verdict) || !members_->shares_place(id)) return outside;
  }
  return to;
}

Address Nat::inward(const Address& from) const {
  for (const auto* known : {&sources_, &members_->zones().outside()}) {
    for (const auto& [id, source] : *known) {
      if (source == from && members_->contains(id) && members_->is_far(id)) return members_->address(id);
    }
  }
  return from;
}

Address Nat::stream_inward(const Address& from) const {
  for (const auto& [id, outside] : members_->zones().outside()) {
    if (members_->is_far(id) && same_ip(outside, from)) return Address::from_ip(members_->addr(id), from.port);
  }
  return from;
}

bool Nat::learn(MemberId sender, const Address& from) {
  if (!members_->contains(sender) || !members_->is_far(sender) || members_->is_known_address(from)) return false;
  const auto& outside = members_->zones().outside();
  const auto found = outside.find(sender);
  if (!same_ip(found == outside.end() ? members_->address(sender) : found->second, from)) return false;
  std::erase_if(sources_,
                [&](const auto& source) { return source.second == from || !members_->contains(source.first); });
  sources_[sender] = from;
  return true;
}

}  // namespace hearsay::zones
