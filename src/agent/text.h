// Texts that configuration, API and command line share: durations, times, suggestions.
#pragma once

#include <charconv>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>

#include "hearsay/bytes.h"
#include "hearsay/time.h"

namespace hearsay::agent {

// "500ms", "30s", "1m30s", "1.5h", "24h", "0s": numbers with the units ns, us, ms, s, m, h or d, in any order.
// None: anything else, also a number without unit (except 0), and a duration that is too long.
std::optional<Duration> parse_duration(std::string_view text);
// The shortest exact text: "1m30s", "500ms", "0s".
std::string duration_text(Duration duration);

// The number if the whole text is one.
template <class T>
std::optional<T> to_number(std::string_view text) {
  T value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || text.empty()) return std::nullopt;
  return value;
}

// "2026-11-21T01:47:08.123Z", UTC.
std::string time_text(WallTime time);
// The time of the machine's clock.
WallTime wall_now();

// The candidate that the text was most likely meant to be; empty if none is similar. Ignores case, and the
// difference between '-' and '_'.
std::string_view closest(std::string_view text, std::span<const std::string_view> candidates);

// Makes text from peers safe for a terminal or a log. Control characters become \xNN, characters that change the
// writing direction or end a line \uNNNN, and broken UTF-8 U+FFFD.
std::string printable(std::string_view text);

// The text as a TOML string, with quotes.
std::string toml_text(std::string_view text);

}  // namespace hearsay::agent
