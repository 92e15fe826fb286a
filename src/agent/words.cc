#include "agent/words.h"

#include <toml++/toml.h>

#include <algorithm>

namespace hearsay::agent {
namespace {

// A table with the key "value"; empty if the text is not one value of TOML.
toml::table parse_toml_value(std::string_view text) {
  try {
    toml::table parsed = toml::parse("value = " + std::string(text));
    return parsed.size() == 1 ? parsed : toml::table();
  } catch (const toml::parse_error&) {
    return {};
  }
}

}  // namespace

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

bool is_written_list(std::string_view text) {
  // An address may begin with a bracket, too: [::1]:7946.
  const std::size_t first = text.find_first_not_of(" \t\r\n", 1);
  return text.starts_with('[') && text.ends_with(']') && text.find_first_of("\"']") == first;
}

std::optional<Tags> read_written_table(std::string_view text) {
  const toml::table parsed = parse_toml_value(text);
  const auto* table = parsed.get_as<toml::table>("value");
  if (table == nullptr) return std::nullopt;
  Tags texts;
  for (const auto& [key, node] : *table) {
    if (!node.is_string()) return std::nullopt;
    texts[std::string(key.str())] = node.as_string()->get();
  }
  return texts;
}

std::vector<std::string> split_peers(std::string_view text) {
  constexpr std::string_view kAllAddresses = "dns+";
  std::vector<std::string> peers = split_list(text);
  for (std::string& peer : peers) {
    if (peer.starts_with(kAllAddresses)) peer.erase(0, kAllAddresses.size());
  }
  return peers;
}

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> parts;
  const bool written = is_written_list(text);
  if (written) {
    const toml::table parsed = parse_toml_value(text);
    const auto* list = parsed.get_as<toml::array>("value");
    if (list != nullptr && list->is_homogeneous(toml::node_type::string)) {
      for (const toml::node& entry : *list) parts.push_back(entry.as_string()->get());
      return parts;
    }
    text = text.substr(1, text.size() - 2);
  }
  const std::string_view separators = written ? ",; \t\r\n\"'" : ",; \t\r\n";
  for (std::size_t at = 0; (at = text.find_first_not_of(separators, at)) != std::string_view::npos;) {
    const std::size_t end = std::min(text.find_first_of(separators, at), text.size());
    parts.emplace_back(text.substr(at, end - at));
    at = end;
  }
  return parts;
}

}  // namespace hearsay::agent
