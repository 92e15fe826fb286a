// Cuts UTF-8 text between characters.
#pragma once

#include <string>
#include <string_view>

namespace hearsay::base {

inline bool is_within_character(char byte) { return (static_cast<unsigned char>(byte) & 0xc0) == 0x80; }

// The beginning of the text, with at most this many bytes.
inline std::string_view whole_characters(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  std::size_t end = bytes_max;
  while (end > 0 && is_within_character(text[end])) --end;
  return text.substr(0, end);
}

// The same, and "..." marks a cut. That counts towards the limit. REQUIRES: bytes_max >= 3
inline std::string with_ellipsis(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return std::string(text);
  return std::string(whole_characters(text, bytes_max - 3)) + "...";
}

// The same, but the cut is in the middle.
inline std::string without_middle(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return std::string(text);
  const std::size_t half = (bytes_max - 3) / 2;
  std::string_view end = text.substr(text.size() - half);
  while (!end.empty() && is_within_character(end.front())) end.remove_prefix(1);
  return std::string(whole_characters(text, half)) + "..." + std::string(end);
}

}  // namespace hearsay::base
