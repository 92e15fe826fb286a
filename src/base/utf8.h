// Text as code points.
#pragma once

#include <string>
#include <string_view>

namespace hearsay::base {

inline constexpr char32_t kRuneMax = 0x10ffff;  // the highest code point

// Removes one code point from the text. An invalid byte gives U+FFFD and sets `broken`. REQUIRES: !text.empty()
char32_t take_rune(std::string_view& text, bool* broken = nullptr);

// Makes valid UTF-8: invalid bytes become U+FFFD.
std::string clean_text(std::string_view text);
// For a message: the first 128 bytes as valid UTF-8, in double quotes.
std::string in_quotes(std::string_view text);

// Valid UTF-8 (RFC 3629) without control characters and without invisible ones: those of no width, and those that
// change the direction of text.
bool is_printable(std::string_view text);

}  // namespace hearsay::base
