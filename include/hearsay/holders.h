// How many members are enough: to hold a state, to have an event, to have answered a query.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "hearsay/result.h"

namespace hearsay {

// A percentage of the members that could, or a number.
struct Holders {
  bool percent = true;
  std::uint32_t value = 100;  // 1 .. 100 percent; 1 .. 2^32 - 1 members
  bool operator==(const Holders&) const = default;
};
// "95%", "all" or "7". Errors: invalid_argument.
Result<Holders> parse_holders(std::string_view text);
// What is wrong with the value; none: nothing.
std::optional<Error> fault_of(const Holders& holders);
// How many of `members` are needed.
std::uint32_t needed(const Holders& holders, std::uint32_t members);

}  // namespace hearsay
