#include "agent/environment.h"

#include <algorithm>
#include <utility>

#include "agent/foreign_names.h"
#include "agent/settings.h"
#include "agent/text.h"
#include "agent/words.h"

namespace hearsay::agent {
namespace {

constexpr std::string_view kPrefix = "HEARSAY_";
// Variables of commands that ask an agent, of programs that an agent runs, and of this project's scripts and tests.
constexpr std::string_view kOthers[] = {
    "HTTP_ADDR",     "HTTP_CA_FILE", "HTTP_TOKEN_FILE", "LEADER_ADDRESS", "LEADER_EPOCH",
    "LEADER_MEMBER", "LEADER_STATE", "ZONE_NAME",       "ZONE_STATE",     "ZONE_MEMBERS",
    "DIR",           "FORMAT",       "PROGRAM",         "NODES",          "SEEDS"};

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  const std::size_t begin = std::min(text.find_first_not_of(kSpace), text.size());
  text.remove_prefix(begin);
  return text.substr(0, text.find_last_not_of(kSpace) + 1);
}

// `docker run --env-file` keeps the quotes of A="b", and Windows' line ends.
std::string_view plain(std::string_view value) {
  value = trimmed(value);
  const bool quoted = value.size() >= 2 && (value[0] == '"' || value[0] == '\'') && value.back() == value[0];
  return quoted ? value.substr(1, value.size() - 2) : value;
}

// The parts of the text if each is KEY=VALUE, otherwise the whole text.
std::vector<std::string_view> entries_of(std::string_view text, std::string_view separators, bool may_be_empty) {
  std::vector<std::string_view> parts;
  for (std::size_t at = 0; (at = text.find_first_not_of(separators, at)) != std::string_view::npos;) {
    const std::size_t end = std::min(text.find_first_of(separators, at), text.size());
    parts.push_back(trimmed(text.substr(at, end - at)));
    at = end;
  }
  const bool all = std::ranges::all_of(parts, [&](std::string_view part) {
    const std::size_t equals = part.find('=');
    return equals != 0 && equals != std::string_view::npos && (may_be_empty || equals + 1 < part.size());
  });
  return all ? parts : std::vector{text};
}

// Entries are on separate lines, or separated by commas or spaces. A value may contain spaces, and may end with
// '=', like keys in base64.
Tags table_of(std::string_view text) {
  Tags table;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    for (const std::string_view some : entries_of(trimmed(text.substr(at, end - at)), ",", true)) {
      for (const std::string_view one : entries_of(some, " \t", false)) {
        const std::size_t equals = std::min(one.find('='), one.size());
        table[std::string(one.substr(0, equals))] = one.substr(std::min(equals + 1, one.size()));
      }
    }
    at = end + 1;
  }
  return table;
}

decltype(Given::value) value_of(const Setting& setting, std::string_view text) {
  if (setting.kind == kTableOfTexts)
    return text.starts_with('{') ? decltype(Given::value)(std::string(text)) : table_of(text);
  if (!is_list(setting)) return std::string(text);
  auto list = split_list(text);
  return list.empty() && !is_written_list(text) ? std::vector{std::string(text)} : list;
}

// Kubernetes sets variables for services in all containers. A service with the name "hearsay" gives
// HEARSAY_PORT=tcp://10.0.0.1:7980.
bool is_of_kubernetes(std::string_view name, std::string_view value) {
  return name.find("SERVICE_") != std::string_view::npos || name.find("_TCP") != std::string_view::npos ||
         name.find("_UDP") != std::string_view::npos || value.find("://") != std::string_view::npos;
}

// Suggests the variable that was probably meant; empty: none of ours.
std::string suggest_variable(std::string_view name) {
  const auto suggest = [](const std::string& variable) { return "did you mean " + variable + "?"; };
  std::string key(name);
  std::ranges::transform(key, key.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
  if (const auto* foreign = find_foreign_name(key)) {
    const std::string_view ours =
        foreign->ours.substr(0, foreign->ours.starts_with("tags") ? 4 : std::string::npos);
    if (find_setting(ours) == nullptr) return "";
    return suggest(variable_of(ours)) + (foreign->note.empty() ? "" : " (" + std::string(foreign->note) + ")");
  }
  std::vector<std::string> flat;
  for (const Setting& setting : settings()) {
    if (setting.key.ends_with("." + key)) return suggest(variable_of(setting.key));
    flat.push_back(variable_of(setting.key).substr(kPrefix.size()));
  }
  const std::vector<std::string_view> candidates(flat.begin(), flat.end());
  const std::string_view near = closest(name, candidates);
  return near.empty() ? "" : suggest(std::string(kPrefix) + std::string(near));
}

}  // namespace

std::string variable_of(std::string_view key) {
  std::string name(kPrefix);
  for (const char c : key) name += c == '.' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
  return name;
}

FromEnvironment read_environment(const char* const* variables) {
  FromEnvironment out;
  for (; *variables != nullptr; ++variables) {
    const std::string_view variable = *variables;
    const std::size_t equals = variable.find('=');
    if (!variable.starts_with(kPrefix) || equals == std::string_view::npos) continue;
    const std::string name(variable.substr(0, equals));
    const std::string_view value = plain(variable.substr(equals + 1));
    const std::string_view rest = std::string_view(name).substr(kPrefix.size());
    if (value.empty() || std::ranges::find(kOthers, rest) != std::end(kOthers)) continue;
    if (rest == "CONFIG") {
      out.config_file = value;
      continue;
    }
    const auto all = settings();
    const auto setting =
        std::ranges::find_if(all, [&](const Setting& one) { return variable_of(one.key) == name; });
    if (setting == all.end()) {
      const std::string near = is_of_kubernetes(rest, value) ? "" : suggest_variable(rest);
      if (!near.empty()) out.warnings.push_back(name + " is not a setting and has no effect; " + near);
    } else if (std::ranges::find(kListsOfTables, setting->key) == std::end(kListsOfTables)) {
      out.given.push_back({std::string(setting->key), name, value_of(*setting, value)});
    } else if (setting->key != "leader") {  // HEARSAY_LEADER tells programs the leader
      out.warnings.push_back(name + " has no effect: [[" + std::string(setting->key) +
                             "]] tables belong in a file");
    }
  }
  // Sorted, because `environ` has no fixed order.
  std::ranges::sort(out.given, {}, &Given::where);
  return out;
}

}  // namespace hearsay::agent
