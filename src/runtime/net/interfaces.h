// The addresses of this machine, and which of them to advertise.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/result.h"

namespace hearsay::net {

enum class Bridges { with, without };
// All addresses of interfaces that are up, with port 0: IPv4 first, otherwise in the system's order. Within a
// family, the address that this machine uses to reach others (its default route) comes first. `without` leaves out
// the addresses of bridges other than that one, because those of containers and virtual machines are the same on
// every machine.
std::vector<Address> machine_addresses(Bridges bridges);
// The addresses of one interface, bridge or not.
std::vector<Address> interface_addresses(const std::string& interface);

// All interfaces of this machine, for messages: "lo, eth0".
std::string interface_names();

// The address from which the system would send to this peer, with port 0. Invalid: there is no route, or the peer
// is this machine itself.
Address source_towards(const Address& peer);
// Whether a socket can be bound to the address, because this machine has it. Also true if the system does not say.
bool can_bind(const Address& address);

// RFC 1918, RFC 6598 (shared) and RFC 4193 (unique local).
bool is_private(const Address& address);

// Where to listen by default: 0.0.0.0, or [::] if others cannot reach this machine over IPv4.
Address pick_bind(const std::vector<Address>& machine);

// The best address of `machine` to advertise for a node that is bound to `bound`: IPv4 before IPv6, private before
// public. Loopback only if there is nothing else, because the machine has no network yet. Invalid: none.
Address pick_found(const Address& bound, const std::vector<Address>& machine);

// The address that a node bound to `bound` advertises. `wanted` if it is valid; port 0 stands for that of `bound`.
// Otherwise `bound`, or, if that is unspecified, the best address of `machine`. Errors: invalid_config.
Result<Address> pick_advertise(const Address& wanted, const Address& bound, const std::vector<Address>& machine);

// The result of find_place().
struct Place {
  Address address;
  std::string interface;  // the address was found on this interface; empty: no interface was named
  std::string host;       // the address was found under this host name; empty: no name was given
};
// The address to use for a host name that resolves to `found`. Debian writes a machine's own name into /etc/hosts
// as 127.0.1.1, which no other machine can reach. So if `host` is this machine's own name, the best address of
// `machine` is used instead.
Address meant_by(std::string_view host, const Address& found, std::string_view own_name,
                 const std::vector<Address>& machine);

// The same for all addresses of a host name: `present` if it is still one of them, otherwise the first. REQUIRES:
// at least one address.
Address pick_of_host(std::string_view host, const std::vector<Address>& found, const Address& present);

// Why there is no such place.
struct NoPlace : Error {
  explicit NoPlace(Error error, bool may_be_late = false) : Error(std::move(error)), may_come(may_be_late) {}
  bool may_come;  // it may appear later, because DHCP, a VPN or a name server is slow at boot
};
// Accepts an address, an interface of this machine, or a host name: "10.0.0.1:7946", "eth0", "node1.example:8000".
// Looking up a host name may take a while. Errors: not_found, invalid_argument.
Result<Place, NoPlace> find_place(std::string_view text, std::uint16_t default_port);

}  // namespace hearsay::net
