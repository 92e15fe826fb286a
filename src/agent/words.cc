#include "agent/words.h"

#include <algorithm>

namespace hearsay::agent {

std::string_view find_word(std::string_view text, std::span<const std::string_view> words) {
  const auto fold = [](char c) { return c == '_' ? '-' : c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
  const auto found = std::ranges::find_if(
      words, [&](std::string_view word) { return std::ranges::equal(word, text, {}, fold, fold); });
  return found == words.end() ? std::string_view() : *found;
}

std::optional<bool> to_flag(std::string_view text) {
  static constexpr std::string_view kYes[] = {"true", "yes", "on", "1"};
  static constexpr std::string_view kNo[] = {"false", "no", "off", "0"};
  if (!find_word(text, kYes).empty()) return true;
  if (!find_word(text, kNo).empty()) return false;
  return std::nullopt;
}

bool is_written_list(std::string_view text) { return text.starts_with("[\"") || text.starts_with("['"); }

std::vector<std::string> split_list(std::string_view text) {
  // An address may begin with a bracket, too: [::1]:7946.
  const bool written = is_written_list(text) && text.ends_with(']');
  if (written) text = text.substr(1, text.size() - 2);
  const std::string_view separators = written ? ", \t\r\n\"'" : ", \t\r\n";
  std::vector<std::string> parts;
  for (std::size_t at = 0; (at = text.find_first_not_of(separators, at)) != std::string_view::npos;) {
    const std::size_t end = std::min(text.find_first_of(separators, at), text.size());
    parts.emplace_back(text.substr(at, end - at));
    at = end;
  }
  return parts;
}

}  // namespace hearsay::agent
