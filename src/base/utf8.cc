#include "base/utf8.h"

#include <algorithm>
#include <utility>

namespace hearsay::base {

namespace {
constexpr char32_t kReplacement = 0xfffd;

bool is_unseen(char32_t rune) {
  if (rune >= ' ' && rune <= '~') return false;  // nearly all text, so it skips the search
  constexpr std::pair<char32_t, char32_t> kUnseen[] = {
      {0x00, 0x1f},     {0x7f, 0x9f},     {0xad, 0xad},     {0x34f, 0x34f},   {0x61c, 0x61c},
      {0x115f, 0x1160}, {0x180b, 0x180e}, {0x200b, 0x200f}, {0x2028, 0x202e}, {0x2060, 0x206f},
      {0x3164, 0x3164}, {0xfeff, 0xfeff}, {0xffa0, 0xffa0}, {0xfff0, 0xfffb}, {0xe0000, 0xe007f}};
  return std::ranges::any_of(kUnseen,
                             [&](const auto& range) { return rune >= range.first && rune <= range.second; });
}
}  // namespace

char32_t take_rune(std::string_view& text, bool* broken) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const unsigned first = byte(0);
  const std::size_t length = first < 0x80   ? 1
                             : first < 0xc2 ? 0
                             : first < 0xe0 ? 2
                             : first < 0xf0 ? 3
                             : first < 0xf5 ? 4
                                            : 0;
  char32_t rune = length == 1 ? first : length == 0 ? 0 : first & (0x7fu >> length);
  bool good = length != 0 && length <= text.size();
  for (std::size_t i = 1; good && i < length; ++i) {
    good = (byte(i) & 0xc0) == 0x80;
    rune = rune << 6 | (byte(i) & 0x3f);
  }
  constexpr char32_t kLeast[] = {0, 0, 0x80, 0x800, 0x10000};
  good = good && rune >= kLeast[length] && rune <= kRuneMax && !(rune >= 0xd800 && rune < 0xe000);
  if (!good && broken != nullptr) *broken = true;
  text.remove_prefix(good ? length : 1);
  return good ? rune : kReplacement;
}

std::string clean_text(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const std::string_view before = text;
    bool broken = false;
    take_rune(text, &broken);
    out += broken ? "\xef\xbf\xbd" : before.substr(0, before.size() - text.size());
  }
  return out;
}

std::string in_quotes(std::string_view text) { return "\"" + clean_text(text.substr(0, 128)) + "\""; }

bool is_printable(std::string_view text) {
  bool broken = false;
  while (!text.empty() && !broken) {
    if (is_unseen(take_rune(text, &broken))) return false;
  }
  return !broken;
}

}  // namespace hearsay::base
