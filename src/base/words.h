// Words and numbers as people type them: LAN for lan, push_pull for push-pull, and with typing errors.
#pragma once

#include <charconv>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace hearsay::base {

// The number if the whole text is one.
template <class T>
std::optional<T> to_number(std::string_view text) {
  T value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || text.empty()) return std::nullopt;
  return value;
}

// Without spaces and line ends around it.
std::string_view trim(std::string_view text);
// The same, and without one pair of quotes around it.
std::string_view unquote(std::string_view text);
// The parts between any of these characters, without empty ones.
std::vector<std::string> split_at(std::string_view text, std::string_view separators);

// The word that the text stands for; empty: none. Ignores case, and the difference between '-' and '_'.
std::string_view find_word(std::string_view text, std::span<const std::string_view> words);
// The same for a text with typing errors; empty if no candidate is similar.
std::string_view closest(std::string_view text, std::span<const std::string_view> candidates);

}  // namespace hearsay::base
