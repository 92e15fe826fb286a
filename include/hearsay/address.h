// Where a node can be reached: an IP address and a port.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "hearsay/bytes.h"
#include "hearsay/result.h"

struct sockaddr;          // <sys/socket.h>
struct sockaddr_storage;  // likewise

namespace hearsay {

// The default port for gossip, as in Serf and memberlist.
inline constexpr std::uint16_t kGossipPort = 7946;

// A normalised address, for connections, display and comparison. IPv4-mapped IPv6 addresses are stored as IPv4. The
// bytes that a member sent as its own address are kept separately in its row.
struct Address {
  // Comes first, so that a text instead of an address does not compile.
  std::uint8_t ip_bytes = 0;          // 4, 16, or 0 for "no address"
  std::array<std::uint8_t, 16> ip{};  // the first `ip_bytes` of it count, the rest is zero
  std::uint16_t port = 0;
  std::uint32_t scope = 0;  // interface index of a link-local IPv6 address, else 0; local to this machine

  bool valid() const { return ip_bytes != 0; }
  bool is_v4() const { return ip_bytes == 4; }
  // 0.0.0.0 or ::
  bool is_unspecified() const;
  bool is_loopback() const;
  // False for unspecified, multicast and broadcast addresses, which no single machine can have.
  bool is_unicast() const;
  ByteView ip_view() const { return {ip.data(), ip_bytes}; }
  // The machine, without port and scope, as a key for tables. To compare two addresses, use same_ip.
  Address machine() const { return {ip_bytes, ip}; }
  auto operator<=>(const Address&) const = default;

  // Makes an address from the 4 or 16 bytes of a message. Any other length gives an invalid address.
  static Address from_ip(ByteView ip, std::uint16_t port);

  // From a socket address and its length, as recvfrom, accept and getaddrinfo return them. Invalid if it is neither
  // IPv4 nor IPv6, or too short.
  static Address from_system(const sockaddr* address, std::size_t bytes);
  // Writes a sockaddr_in or sockaddr_in6, and returns its length; 0 if this address is invalid.
  //
  //   sockaddr_storage there;
  //   const auto bytes = address.to_system(there);
  //   connect(fd, reinterpret_cast<const sockaddr*>(&there), bytes);
  std::uint32_t to_system(sockaddr_storage& out) const;
};

// Whether both addresses belong to the same machine. Ports are ignored, because a peer behind NAT may answer from
// another one. Scopes count only if both have one: addresses in messages have none, while that of a received packet
// names the interface. Invalid addresses belong to no machine.
bool same_ip(const Address& left, const Address& right);
// The same with the port, which identifies a single member.
inline bool same_place(const Address& left, const Address& right) {
  return left.port == right.port && same_ip(left, right);
}

// "10.0.0.1:7946", "[2001:db8::1]:7946" or "[fe80::1%3]:7946"; "-" for an invalid address.
std::string to_string(const Address& address);
// The same without the port and the brackets.
std::string ip_to_string(const Address& address);

// Parses "IP", "IP:PORT", "[IP6]:PORT" or a bare "IP6". For host names, see split_host_port. Errors:
// invalid_argument, with the text.
Result<Address> parse_address(std::string_view text, std::uint16_t default_port = kGossipPort);

// "host", "host:port", "[v6]:port", bare v6 -> host and port. Errors: invalid_argument.
struct HostPort {
  std::string host;
  std::uint16_t port = 0;
};
Result<HostPort> split_host_port(std::string_view text, std::uint16_t default_port);

}  // namespace hearsay
