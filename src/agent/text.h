// Texts that configuration, API and command line share: durations, times, suggestions.
#pragma once

#include <string>
#include <string_view>

#include "base/duration_text.h"
#include "base/words.h"
#include "hearsay/bytes.h"
#include "hearsay/time.h"

namespace hearsay::agent {

using base::closest;
using base::duration_text;
using base::parse_duration;
using base::to_number;

// "2026-11-21T01:47:08.123Z", UTC.
std::string time_text(WallTime time);
// The time of the machine's clock.
WallTime wall_now();

// Makes text from peers safe for a terminal or a log. Control characters become \xNN, characters that change the
// writing direction or end a line \uNNNN, and broken UTF-8 U+FFFD.
std::string printable(std::string_view text);

}  // namespace hearsay::agent
