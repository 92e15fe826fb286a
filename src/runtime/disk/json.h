// Reads and writes JSON with Boost.JSON (docs/decisions/0004-json-library.md): with limits, valid UTF-8, and a
// readable layout.
#pragma once

#include <boost/json/fwd.hpp>
#include <string>
#include <string_view>

#include "hearsay/result.h"

namespace hearsay::disk {

inline constexpr std::size_t kJsonDepthMax = 32;

// Errors: invalid_argument, with line and column. At most kJsonDepthMax levels may be nested.
Result<boost::json::value> parse_json(std::string_view text);

// Makes valid UTF-8 of text from peers: invalid bytes become U+FFFD. All text for JSON must pass here, because the
// serializer copies bytes unchanged.
std::string clean_text(std::string_view text);

// Indents by two spaces, with one entry per line. Empty containers and lists of numbers stay on one line.
std::string pretty(const boost::json::value& value);

}  // namespace hearsay::disk
