// Reads and writes JSON with Boost.JSON (docs/decisions/0004-json-library.md): with limits, valid UTF-8, and a
// readable layout.
#pragma once

#include <boost/json/fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/utf8.h"
#include "hearsay/result.h"

namespace hearsay::disk {

inline constexpr std::size_t kJsonDepthMax = 32;

// Errors: invalid_argument, with line and column, and a cure if an editor is to blame. At most kJsonDepthMax levels
// may be nested.
Result<boost::json::value> parse_json(std::string_view text);

// What the parser does not keep of a key.
struct JsonKey {
  std::string_view name;  // as it is written between the quotes
  std::size_t line = 0;
  std::size_t depth = 0;     // 1: in the outermost object
  bool is_repeated = false;  // within its object; the parser keeps only the last value
};
// REQUIRES, for both: parse_json accepts the text.
std::vector<JsonKey> keys_in_json(std::string_view text);
// Names the first key that is repeated within its object, with its line if there are several. Empty: there is none.
std::string describe_repeated_key(std::string_view text);

// All text for JSON must pass here, because the serializer copies bytes unchanged.
using base::clean_text;

// Indents by two spaces, with one entry per line. Empty containers and lists of numbers stay on one line.
std::string pretty(const boost::json::value& value);

}  // namespace hearsay::disk
