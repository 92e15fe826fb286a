// Text as code points.
#pragma once

#include <string_view>

namespace hearsay::base {

inline constexpr char32_t kRuneMax = 0x10ffff;  // the highest code point

// Removes one code point from the text. An invalid byte gives U+FFFD and sets `broken`. REQUIRES: !text.empty()
char32_t take_rune(std::string_view& text, bool* broken = nullptr);

// Valid UTF-8 (RFC 3629) without control characters and without invisible ones: those of no width, and those that
// change the direction of text.
bool is_printable(std::string_view text);

}  // namespace hearsay::base
