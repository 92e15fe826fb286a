// How commands show instances: the colour of their health, and where they are.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cli/command.h"

namespace hearsay::cli {

inline Style health_style(std::string_view health) {
  if (health == "passing") return Style::good;
  return health == "warning" ? Style::warn : Style::bad;
}

// "10.0.0.1:80", "[fd00::1]:80"; without a port only the address.
inline std::string place_text(const std::string& address, std::uint64_t port) {
  const std::string host = address.contains(':') ? "[" + address + "]" : address;
  return printable(port == 0 ? address : host + ":" + std::to_string(port));
}

}  // namespace hearsay::cli
