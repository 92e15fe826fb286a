#include "agent/config/settings.h"

#include <array>

#include "agent/config/foreign_names.h"
#include "base/words.h"

namespace hearsay::agent {

settings::Descriptions shown_settings(AgentConfig config) { return describe(agent_settings(config)); }

AgentConfig default_config(Profile profile) {
  AgentConfig config;
  config.node = Config::of(profile);
  config.http = parse_address("127.0.0.1", kHttpPort).value();
  return config;
}

const settings::Descriptions& all_settings(Profile profile) {
  // Never destroyed, because a thread that reads a configuration may outlive the program's end.
  static const auto& all = *new std::array<settings::Descriptions, 3>{
      shown_settings(default_config(Profile::local)), shown_settings(default_config(Profile::lan)),
      shown_settings(default_config(Profile::wan))};
  return all[static_cast<std::size_t>(profile)];
}

const settings::Description* find_setting(std::string_view key) { return find_key(all_settings(), key); }

std::string default_of(const settings::Description& setting) {
  const auto plain = [](const std::string& value) {
    return value == "[]" || value == "{}" ? "" : std::string(base::unquote(value));
  };
  std::string others;
  for (const Profile profile : {Profile::local, Profile::wan}) {
    const std::string& value = find_key(all_settings(profile), setting.key)->value;
    if (value != setting.value)
      others += std::string(others.empty() ? " (" : ", ") + name_of(profile) + " " + plain(value);
  }
  return plain(setting.value) + others + (others.empty() ? "" : ")");
}

std::string suggest_setting(std::string_view key) {
  if (const ForeignName* foreign = find_foreign_name(key)) {
    const std::string ours =
        foreign->ours.empty() ? "" : "Serf or Consul calls it so: here it is " + std::string(foreign->ours);
    return ours + (ours.empty() || foreign->note.empty() ? "" : "; ") + std::string(foreign->note);
  }
  for (const settings::Description& row : all_settings()) {
    const std::string table(row.key);
    if (!key.starts_with(table + ".")) continue;
    if (row.type.kind == settings::Kind::map)
      return "write " + table + "=" + std::string(key.substr(table.size() + 1)) + "=VALUE";
    if (row.type.kind == settings::Kind::tables)
      return "`hearsay help --reference settings` lists the keys of [[" + table + "]]";
  }
  const std::string near(similar_key(all_settings(), key));
  if (near.empty()) return "`hearsay help --reference settings` lists all keys";
  return "did you mean " + near + "?" + (key.ends_with("." + near) ? " It belongs above the first table" : "");
}

std::pair<std::string, std::string> split_key(std::string_view key) {
  const std::size_t dot = key.find('.');
  return {std::string(key.substr(0, dot == std::string_view::npos ? 0 : dot)), std::string(key.substr(dot + 1))};
}

std::string print_config(const AgentConfig& in_force, ShowSecrets secrets) {
  AgentConfig config = in_force;
  // As settings, they would override later changes of their file.
  for (const std::string& key : config.tags_of_file) config.node.tags.erase(key);
  std::string out;
  std::string open;
  for (const settings::Setting& row : agent_settings(config)) {
    const auto [section, name] = split_key(row.key);
    if (section != open) out += "\n[" + section + "]\n";
    open = section;
    if (!row.secret().empty()) {
      out += secrets == ShowSecrets::yes ? name + " = " + toml_text(row.secret()) + "\n"
                                         : "# " + name + " is set, and not shown\n";
    } else if (const std::string value = row.show(); !value.empty()) {
      out += name + " = " + value + "\n";
    }
  }
  return out;
}

}  // namespace hearsay::agent
