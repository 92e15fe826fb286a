// The table of all configuration keys. To add one, add a line to settings.cc and one to setting_texts.cc. Then run
// script/reference, which writes it into docs/reference/settings.md.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "agent/config.h"

namespace hearsay::agent {

struct Complaint {
  std::string cause;
  std::string cure;
  bool may_pass = false;  // see Fault
};

// The kind of a table whose keys the user chooses.
inline constexpr std::string_view kTableOfTexts = "a table of strings";

struct Setting {
  std::string_view key;   // "swim.probe_interval"
  std::string_view kind;  // for people: "a duration, such as \"500ms\""
  // Stores the value. If it returns a complaint, the configuration is unchanged.
  std::function<std::optional<Complaint>(AgentConfig&, const Given&)> read;
  // The present value as TOML; empty when it is unset or secret. For readers, call it with without_secrets(config).
  std::function<std::string(const AgentConfig&)> show;
  // Copies the value from one configuration to the other. Null: not needed.
  std::function<void(AgentConfig& to, const AgentConfig& from)> copy{};
  // True: a reload applies a change. False: only a restart does.
  bool reload = false;
  // Marks a secret, and returns its value. `show` is empty then, and complaints do not repeat what was given.
  std::function<std::string(const AgentConfig&)> secret{};
};

// Lists of tables, such as [[on]]. Flags and variables cannot set them.
inline constexpr std::string_view kListsOfTables[] = {"admit", "on", "leader", "service"};
// Returns true if the value is a list of texts.
bool is_list(const Setting& setting);

// The value of a secret setting, which `show` leaves out. Empty: it has none, or is no secret.
std::string secret_of(const Setting& setting, const AgentConfig& config);

std::span<const Setting> settings();
// Null: no such key.
const Setting* find_setting(std::string_view key);
// Suggests the key that an unknown one was probably meant to be: "did you mean swim.probe_interval?"
std::string suggest_setting(std::string_view key);

}  // namespace hearsay::agent
