// Translates the addresses of far members that are behind NAT (ZonesConfig::advertise). The router does that for
// everything that comes and goes, so that components know each member by one address.
#pragma once

#include <map>

#include "membership/table/member_table.h"

namespace hearsay::zones {

class Nat {
 public:
  explicit Nat(const table::MemberTable& members) : members_(&members) {}

  // Where to send what is meant for this address.
  Address outward(const Address& to) const;
  // The member's own address, if a datagram from there is from a far member. Otherwise `from`.
  Address inward(const Address& from) const;
  // The same for a stream, which comes from any port.
  Address stream_inward(const Address& from) const;
  // A datagram that names this member as its sender came from there. Routers may change the source port, also ours
  // for what comes in. Returns false if it is not the member's IP address for other zones, or needs no translation.
  bool learn(MemberId sender, const Address& from);

  template <class Archive>
  void fields(Archive& archive) {
    archive(sources_);
  }

 private:
  const table::MemberTable* members_;
  std::map<MemberId, Address> sources_;  // where each member's datagrams come from
};

}  // namespace hearsay::zones
