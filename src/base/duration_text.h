// Durations as people read and write them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "hearsay/time.h"

namespace hearsay::base {

// "500ms", "30s", "1m30s", "1.5h", "24h", "0s": numbers with the units ns, us, ms, s, m, h or d, in any order.
// None: anything else, also a number without unit (except 0), and a duration that is too long.
std::optional<Duration> parse_duration(std::string_view text);
// The shortest exact text: "1m30s", "500ms", "0s".
std::string duration_text(Duration duration);
// The number of seconds, cut off after 1 to 3 decimals: "1.250". REQUIRES: it is not negative.
std::string decimal_seconds(Duration duration, std::size_t decimals);

}  // namespace hearsay::base
