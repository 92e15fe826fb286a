#include "base/duration_text.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>

namespace hearsay::base {
namespace {

struct Unit {
  std::string_view name;
  std::int64_t nanoseconds;
};
// In the order in which duration_text tries them. When parsing, "ms" must be matched before "m".
constexpr std::array<Unit, 7> kUnits{{{"d", 86'400'000'000'000},
                                      {"h", 3'600'000'000'000},
                                      {"m", 60'000'000'000},
                                      {"s", 1'000'000'000},
                                      {"ms", 1'000'000},
                                      {"us", 1'000},
                                      {"ns", 1}}};

bool is_decimal_digit(char c) { return c >= '0' && c <= '9'; }

}  // namespace

std::optional<Duration> parse_duration(std::string_view text) {
  if (text == "0") return Duration::zero();
  if (text.empty()) return std::nullopt;
  constexpr std::int64_t kMost = std::numeric_limits<std::int64_t>::max();
  std::int64_t total = 0;
  while (!text.empty()) {
    // whole * unit + fraction / scale * unit, in integers, so that "0.1s" is exact
    std::int64_t whole = 0;
    std::int64_t fraction = 0;
    std::int64_t scale = 1;
    std::size_t digits = 0;
    std::size_t i = 0;
    for (; i < text.size() && is_decimal_digit(text[i]); ++i, ++digits) {
      const std::int64_t digit = text[i] - '0';
      if (whole > (kMost - digit) / 10) return std::nullopt;
      whole = whole * 10 + digit;
    }
    if (i < text.size() && text[i] == '.') {
      for (++i; i < text.size() && is_decimal_digit(text[i]); ++i, ++digits) {
        if (scale >= 1'000'000) return std::nullopt;
        fraction = fraction * 10 + (text[i] - '0');
        scale *= 10;
      }
    }
    if (digits == 0) return std::nullopt;
    text.remove_prefix(i);
    std::size_t letters = 0;
    while (letters < text.size() && text[letters] >= 'a' && text[letters] <= 'z') ++letters;
    const auto unit = std::find_if(kUnits.begin(), kUnits.end(),
                                   [&](const Unit& u) { return u.name == text.substr(0, letters); });
    if (unit == kUnits.end()) return std::nullopt;
    text.remove_prefix(letters);
    if (whole > kMost / unit->nanoseconds) return std::nullopt;
    const std::int64_t part = whole * unit->nanoseconds;
    const std::int64_t rest =
        fraction * (unit->nanoseconds / scale) + fraction * (unit->nanoseconds % scale) / scale;
    if (part > kMost - rest || total > kMost - rest - part) return std::nullopt;
    total += part + rest;
  }
  return Duration(total);
}

std::string duration_text(Duration duration) {
  std::int64_t left = duration.count();
  if (left == 0) return "0s";
  std::string out = left < 0 ? "-" : "";
  // Counts in negative numbers, whose range is larger by one.
  if (left > 0) left = -left;
  for (const Unit& unit : kUnits) {
    if (unit.name == "d") continue;  // people write "72h", not days
    const std::int64_t count = -(left / unit.nanoseconds);
    if (count == 0) continue;
    out += std::to_string(count);
    out += unit.name;
    left += count * unit.nanoseconds;
  }
  return out;
}

std::string decimal_seconds(Duration duration, std::size_t decimals) {
  const auto ms = duration / std::chrono::milliseconds(1);
  return std::to_string(ms / 1000) + "." + std::to_string(1000 + ms % 1000).substr(1, decimals);
}

}  // namespace hearsay::base
