// The table of an agent's settings, which includes those of the library. To add one, add a row and run
// script/reference.
#pragma once

#include "agent/config/config.h"
#include "settings/setting.h"

namespace hearsay::agent {

// Sorted as in a file: the keys at the top, and then section by section.
settings::Settings agent_settings(AgentConfig& c);
// All rows with the values of this configuration. For readers, pass it through without_secrets() first.
settings::Descriptions shown_settings(AgentConfig config);
AgentConfig default_config(Profile profile = Profile::lan);
// With their defaults.
const settings::Descriptions& all_settings(Profile profile = Profile::lan);
// Null: there is no such key.
const settings::Description* find_setting(std::string_view key);
// "500ms (local 200ms, wan 3s)": by profile, where they differ. Empty: it is not set.
std::string default_of(const settings::Description& setting);
// For an unknown key: "did you mean swim.probe_interval?"
std::string suggest_setting(std::string_view key);

// A table of the file, such as [swim].
struct ConfigSection {
  std::string_view key;
  std::string_view help;
};
std::vector<ConfigSection> config_sections();
// "swim" and "probe_interval". The section of a key at the top is empty.
std::pair<std::string, std::string> split_key(std::string_view key);

}  // namespace hearsay::agent
