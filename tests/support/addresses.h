// Addresses for tests of sockets.
#pragma once

#include <cstdint>
#include <string_view>

#include "hearsay/address.h"

namespace hearsay::tests {

// Without a port in the text, the system chooses one.
inline Address address(std::string_view text) { return parse_address(text, 0).value(); }

inline Address with_port(Address ip, std::uint16_t port) {
  ip.port = port;
  return ip;
}

}  // namespace hearsay::tests
