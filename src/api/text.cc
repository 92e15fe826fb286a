#include "api/text.h"

#include <chrono>
#include <format>

#include "http/json.h"

namespace hearsay::api {
namespace {

// Characters that change the writing direction, with which a name could look like another, and separators of lines
// and paragraphs.
bool turns_or_ends_a_line(unsigned code) {
  return code == 0x061c || code == 0x200e || code == 0x200f || (code >= 0x2028 && code <= 0x202e) ||
         (code >= 0x2066 && code <= 0x2069);
}

}  // namespace

std::string time_text(WallTime time) {
  using namespace std::chrono;
  const auto since = time.time_since_epoch();
  const auto day = floor<days>(since);
  const year_month_day date{sys_days(day)};
  const auto ms = floor<milliseconds>(since - day).count();
  return std::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), ms / 3'600'000,
                     ms / 60'000 % 60, ms / 1000 % 60, ms % 1000);
}

WallTime wall_now() {
  return WallTime(std::chrono::duration_cast<Duration>(std::chrono::system_clock::now().time_since_epoch()));
}

std::string printable(std::string_view text) {
  const std::string clean = http::clean_text(text);
  std::string out;
  for (std::size_t i = 0; i < clean.size();) {
    const auto lead = static_cast<unsigned char>(clean[i]);
    const std::size_t bytes = lead < 0x80 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
    unsigned code = bytes == 1 ? lead : lead & (0x7fu >> bytes);
    for (std::size_t k = 1; k < bytes; ++k) code = code << 6 | (static_cast<unsigned char>(clean[i + k]) & 0x3f);
    if (code < 0x20 || (code >= 0x7f && code < 0xa0)) {  // C0, DEL, C1: U+009B is CSI in one character
      out += std::format("\\x{:02x}", code);
    } else if (turns_or_ends_a_line(code)) {
      out += std::format("\\u{:04x}", code);
    } else {
      out.append(clean, i, bytes);
    }
    i += bytes;
  }
  return out;
}

}  // namespace hearsay::api
