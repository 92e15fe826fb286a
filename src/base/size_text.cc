#include "base/size_text.h"

#include "base/ascii.h"

namespace hearsay::base {

std::string size_text(std::uint64_t bytes) {
  if (bytes < 1000) return std::to_string(bytes) + " B";
  std::uint64_t unit = 1000;
  std::size_t letter = 0;
  for (; letter < 4 && bytes >= unit * 1000 - unit / 2; ++letter) unit *= 1000;
  const std::uint64_t tenths = (bytes / (unit / 20) + 1) / 2;
  const std::string number = tenths < 100 ? std::to_string(tenths / 10) + "." + std::to_string(tenths % 10)
                                          : std::to_string((bytes / (unit / 2) + 1) / 2);
  return number + " " + "kMGTP"[letter] + "B";
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  constexpr double kMost = 0x1p62;
  double number = 0;
  double divisor = 0;  // 0: before the point
  std::size_t digits = 0;
  std::string unit;
  for (const char letter : lower_case(text)) {
    if (unit.empty() && letter >= '0' && letter <= '9') {
      number = number * 10 + (letter - '0');
      divisor *= 10;
      ++digits;
    } else if (unit.empty() && letter == '.' && divisor == 0) {
      divisor = 1;
    } else {
      unit += letter;
    }
  }
  if (unit.starts_with(' ')) unit.erase(0, 1);
  if (unit.ends_with('b')) unit.pop_back();
  if (!unit.empty()) {
    const std::size_t power = std::string_view("kmgt").find(unit[0]);
    if (power == std::string_view::npos || (unit.size() > 1 && unit.substr(1) != "i")) return std::nullopt;
    for (std::size_t i = 0; i <= power; ++i) number *= unit.size() > 1 ? 1024 : 1000;
  }
  if (divisor != 0) number /= divisor;
  if (digits == 0 || digits > 20 || number > kMost) return std::nullopt;
  return static_cast<std::uint64_t>(number);
}

}  // namespace hearsay::base
