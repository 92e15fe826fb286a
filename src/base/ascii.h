// Text in which only the letters of ASCII count, such as names in DNS and HTTP.
#pragma once

#include <string>
#include <string_view>

namespace hearsay::base {

// With small letters; all other bytes stay.
inline std::string lower_case(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return out;
}

}  // namespace hearsay::base
