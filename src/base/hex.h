// Hexadecimal text, in lower case.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "hearsay/bytes.h"

namespace hearsay::base {

inline constexpr std::string_view kHexDigits = "0123456789abcdef";

inline bool is_hex(std::string_view text) { return text.find_first_not_of(kHexDigits) == std::string_view::npos; }

// Two digits for each byte.
inline std::string to_hex(ByteView bytes) {
  std::string text;
  for (const std::uint8_t byte : bytes) text += {kHexDigits[byte >> 4], kHexDigits[byte & 15]};
  return text;
}

// Always 16 digits.
inline std::string to_hex(std::uint64_t number) {
  std::string text;
  for (int shift = 60; shift >= 0; shift -= 4) text += kHexDigits[number >> shift & 15];
  return text;
}

}  // namespace hearsay::base
