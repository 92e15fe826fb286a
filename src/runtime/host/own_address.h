// Which of this machine's addresses to advertise if none is configured.
//
// The best one is that from which the system sends to the peers. At boot it is often missing, while an address of a
// VPN or an IPv6 one is already there. A node that kept the first address it found could reach the others, but they
// could not reach it. So a better address replaces it after it has been there for a while. After each change, the
// next one waits twice as long, so that the node does not follow an address that comes and goes.
#pragma once

#include <vector>

#include "hearsay/address.h"

namespace hearsay::host {

// This machine's addresses at one moment.
struct LocalAddresses {
  std::vector<Address> addresses;  // those that may be advertised, in the order of net::machine_addresses
  std::vector<Address> sources;    // for each peer that has a route: the address from which the system sends there
};

// Prefers addresses from which a peer is reached: among them IPv4, then the one that reaches the most peers, then
// the choice of net::pick_found. If none reaches a peer, net::pick_found chooses among all. Invalid: there is none.
Address pick_own(const Address& bound, const LocalAddresses& local);

class BetterAddress {
 public:
  // How many checks in a row, one per second, must find the better address.
  static constexpr unsigned kLooks = 3;
  static constexpr unsigned kLooksMax = 300;
  // After this many checks without a change, the next change needs only kLooks again.
  static constexpr unsigned kCalm = 600;

  // The address to advertise instead of `present`, which this machine still has; invalid: no change. An address
  // that reaches peers is replaced only if it is IPv6 and the new one IPv4, because members that listen on 0.0.0.0
  // cannot reach IPv6.
  Address look(const Address& bound, const Address& present, const LocalAddresses& local);

 private:
  Address candidate_;
  unsigned seen_ = 0;  // in a row
  unsigned wanted_ = kLooks;
  unsigned calm_ = 0;
};

}  // namespace hearsay::host
