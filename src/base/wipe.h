// Overwrites a secret in a way that the compiler may not leave out.
#pragma once

#include <cstdint>
#include <span>

namespace hearsay::base {

inline void wipe(std::span<std::uint8_t> secret) {
  for (volatile std::uint8_t& byte : secret) byte = 0;
}

}  // namespace hearsay::base
