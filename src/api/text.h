// Texts that configuration, API and command line share: times, and text that is safe to print.
#pragma once

#include <string>
#include <string_view>

#include "hearsay/time.h"

namespace hearsay::api {

// "2026-11-21T01:47:08.123Z", UTC.
std::string time_text(WallTime time);
// The time of the machine's clock.
WallTime wall_now();

// Makes text from peers safe for a terminal or a log. Control characters become \xNN, characters that change the
// writing direction or end a line \uNNNN, and broken UTF-8 U+FFFD.
std::string printable(std::string_view text);

}  // namespace hearsay::api
