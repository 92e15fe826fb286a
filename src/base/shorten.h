// Cuts UTF-8 text between characters.
#pragma once

#include <string>
#include <string_view>

namespace hearsay::base {

// The beginning of the text, with at most this many bytes.
inline std::string_view whole_characters(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  std::size_t end = bytes_max;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  return text.substr(0, end);
}

// The same, and "..." marks a cut. That counts towards the limit. REQUIRES: bytes_max >= 3
inline std::string with_ellipsis(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return std::string(text);
  return std::string(whole_characters(text, bytes_max - 3)) + "...";
}

}  // namespace hearsay::base
