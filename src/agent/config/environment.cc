#include "agent/config/environment.h"

#include <algorithm>
#include <utility>

#include "agent/config/foreign_names.h"
#include "agent/config/settings.h"
#include "base/ascii.h"
#include "base/words.h"

namespace hearsay::agent {
namespace {

constexpr std::string_view kPrefix = "HEARSAY_";
// Variables of commands that ask an agent, of programs that an agent runs, and of this project's scripts and tests.
constexpr std::string_view kOthers[] = {"HTTP_ADDR",      "HTTP_CA_FILE", "HTTP_TOKEN_FILE", "HTTP_TRACE",
                                        "LEADER_ADDRESS", "LEADER_EPOCH", "LEADER_MEMBER",   "LEADER_STATE",
                                        "ZONE_NAME",      "ZONE_STATE",   "ZONE_MEMBERS",    "DIR",
                                        "FORMAT",         "PROGRAM",      "NODES",           "SEEDS"};

// The parts of the text if each is KEY=VALUE, otherwise the whole text.
settings::Texts entries_of(std::string_view text, std::string_view separators, bool may_be_empty) {
  settings::Texts parts = base::split_at(text, separators);
  for (std::string& part : parts) {
    part = std::string(base::trim(part));
    const std::size_t equals = part.find('=');
    if (equals == 0 || equals == std::string::npos || (!may_be_empty && equals + 1 == part.size()))
      return {std::string(text)};
  }
  return parts;
}

// A variable cannot be repeated as a flag can, so it is split into its entries. Those of a table are on separate
// lines, or separated by commas or spaces. A value may contain spaces, and may end with '=', like keys in base64.
settings::Value entries_in(const std::string& name, settings::Kind kind, std::string_view text,
                           settings::Texts& warnings) {
  if (settings::parse_written(text)) return std::string(text);
  if (kind == settings::Kind::list && !settings::split_list(text).empty()) return settings::split_list(text);
  if (kind != settings::Kind::map || text.starts_with('{')) return std::string(text);
  settings::Texts pairs;
  for (const std::string& line : base::split_at(text, "\n")) {
    for (const std::string& some : entries_of(base::trim(line), ",", true))
      std::ranges::copy(entries_of(some, " \t", false), std::back_inserter(pairs));
  }
  for (std::string& pair : pairs) {
    if (pair.contains('=')) continue;
    warnings.push_back(name + " has an entry without '=', which is a key with an empty value; write KEY=VALUE");
    pair += '=';
  }
  return pairs;
}

// Kubernetes sets variables for services in all containers. A service with the name "hearsay" gives
// HEARSAY_PORT=tcp://10.0.0.1:7980.
bool is_of_kubernetes(std::string_view name, std::string_view value) {
  return name.contains("SERVICE_") || name.contains("_TCP") || name.contains("_UDP") || value.contains("://");
}

// Suggests the variable that was probably meant; empty: none of ours.
std::string suggest_variable(std::string_view name) {
  const auto suggest = [](const std::string& variable) { return "did you mean " + variable + "?"; };
  const std::string key = base::lower_case(name);
  if (const auto* foreign = find_foreign_name(key)) {
    const std::string_view ours =
        foreign->ours.substr(0, foreign->ours.starts_with("tags") ? 4 : std::string::npos);
    if (find_setting(ours) == nullptr) return "";
    return suggest(variable_of(ours)) + (foreign->note.empty() ? "" : " (" + std::string(foreign->note) + ")");
  }
  std::vector<std::string> flat;
  for (const auto& setting : all_settings()) {
    if (setting.key.ends_with("." + key)) return suggest(variable_of(setting.key));
    flat.push_back(variable_of(setting.key).substr(kPrefix.size()));
  }
  const std::vector<std::string_view> candidates(flat.begin(), flat.end());
  const std::string_view near = base::closest(name, candidates);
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
    // `docker run --env-file` keeps the quotes of A="b", and Windows' line ends.
    const std::string_view value = base::unquote(variable.substr(equals + 1));
    const std::string_view rest = std::string_view(name).substr(kPrefix.size());
    if (value.empty() || std::ranges::find(kOthers, rest) != std::end(kOthers)) continue;
    if (rest == "CONFIG") {
      out.config_file = value;
      continue;
    }
    const auto& all = all_settings();
    const auto setting =
        std::ranges::find_if(all, [&](const auto& candidate) { return variable_of(candidate.key) == name; });
    if (setting == all.end()) {
      const std::string near = is_of_kubernetes(rest, value) ? "" : suggest_variable(rest);
      if (!near.empty()) out.warnings.push_back(name + " is not a setting and has no effect; " + near);
    } else if (setting->type.kind != settings::Kind::tables) {
      out.given.push_back(
          {std::string(setting->key), name, entries_in(name, setting->type.kind, value, out.warnings)});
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
