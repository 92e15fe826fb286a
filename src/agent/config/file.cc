#include "agent/config/file.h"

#include <sys/stat.h>
#include <toml++/toml.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <sstream>
#include <system_error>
#include <utility>

#include "agent/config/foreign_names.h"
#include "agent/config/settings.h"
#include "base/listed.h"
#include "base/words.h"
#include "runtime/disk/file.h"
#include "runtime/disk/json.h"

namespace hearsay::agent {
namespace {

namespace fs = std::filesystem;

bool begins_like_json(std::string_view text) {
  const std::size_t begin = text.find_first_not_of(" \t\r\n");
  return begin != std::string_view::npos && text[begin] == '{';
}

std::string_view cure_for_no_toml(std::string_view text) {
  if (disk::clean_text(text) != text) return "save it as UTF-8";
  return begins_like_json(text) ? "this is JSON: write name = \"n1\" in place of \"name\": \"n1\""
                                : "strings need quotes, tables a head such as [swim]";
}

// The names of all tables: the sections, and [tags].
std::vector<std::string_view> tables() {
  std::vector<std::string_view> all{"tags"};
  for (const ConfigSection& section : config_sections()) all.push_back(section.key);
  return all;
}

// Whether this key of a table is also a setting, or a table of settings: `rejoin`, or `swim` of `swim.health_max`.
bool is_of_agent(const std::string& name, const toml::node& node) {
  return find_setting(name) != nullptr || (node.is_table() && std::ranges::count(tables(), name) != 0);
}

class TomlReader {
 public:
  explicit TomlReader(std::string_view name) : name_(name) { out_.files.emplace_back(name); }

  Written read(std::string_view toml) {
    try {
      walk(toml::parse(toml), "");
    } catch (const toml::parse_error& error) {
      out_ = {};  // the rest of the file would only cause misleading errors
      out_.files = {name_};
      out_.errors = {{where(error.source()), "", "not valid TOML: " + std::string(error.description()),
                      std::string(cure_for_no_toml(toml))}};
    }
    return std::move(out_);
  }

 private:
  std::string where(const toml::source_region& source) const {
    return name_ + ":" + std::to_string(source.begin.line);
  }

  void add_error(const toml::node& node, std::string key, std::string cause, std::string cure) {
    out_.errors.push_back({where(node.source()), std::move(key), std::move(cause), std::move(cure)});
  }

  void walk(const toml::table& table, const std::string& prefix) {
    for (const auto& [key, node] : table) {
      const std::string path = prefix + std::string(key.str());
      const auto* own = find_setting(path);
      const auto* inner = node.as_table();
      if (own != nullptr && own->type.kind == settings::Kind::map && inner != nullptr) {
        read_texts(path, *inner);
      } else if (inner != nullptr && std::ranges::count(tables(), path) != 0) {
        walk(*inner, path + ".");
      } else if (path == "zone" && inner != nullptr) {
        add_error(node, path, "there is no table [zone]",
                  "write zone = \"eu\" above the first table; the other settings of zones are in [zones]");
      } else if (own != nullptr || path == kRetired) {
        read_value(path, node);
      } else {
        refuse_unknown(path, node);
      }
    }
  }

  void refuse_unknown(const std::string& path, const toml::node& node) {
    if (!node.is_table() || find_foreign_name(path) != nullptr)
      return add_error(node, path, "there is no such key", suggest_setting(path));
    const auto known = tables();
    const auto near = base::closest(path, known);
    add_error(
        node, path, "there is no table [" + path + "]",
        near.empty() ? "the tables are " + base::in_words(known) : "did you mean [" + std::string(near) + "]?");
  }

  // None: it has added an error.
  std::optional<settings::Value> value_of(const std::string& path, const toml::node& node) {
    if (const auto* text = node.as_string()) return text->get();
    if (const auto* number = node.as_integer()) return number->get();
    if (const auto* fraction = node.as_floating_point()) return fraction->get();
    if (const auto* flag = node.as_boolean()) return flag->get();
    if (node.is_table()) return Tags{};  // where none is expected
    const auto* list = node.as_array();
    if (list == nullptr || (!list->empty() && !list->is_homogeneous(toml::node_type::string))) {
      add_error(node, path, list == nullptr ? "it is read as a date or a time" : "an entry is not a string",
                "put it in quotes");
      return std::nullopt;
    }
    settings::Texts texts;
    for (const auto& entry : *list) texts.push_back(entry.as_string()->get());
    return texts;
  }

  void read_value(const std::string& path, const toml::node& node) {
    if (path == "service" && node.is_table()) return read_table(path, *node.as_table(), 0);
    if (node.is_array_of_tables()) {
      std::size_t before = 0;
      for (const auto& entry : *node.as_array()) read_table(path, *entry.as_table(), before++);
    } else if (auto value = value_of(path, node)) {
      out_.given.push_back({path, where(node.source()), *std::move(value)});
    }
  }

  // Each table is given by itself, so that each invalid one is named with its line.
  void read_table(const std::string& path, const toml::table& table, std::size_t before) {
    const std::size_t errors = out_.errors.size();
    const bool is_service = path == "service";
    settings::Table entries;
    for (const auto& [key, node] : table) {
      const std::string name(key.str());
      const bool is_of_both =
          name == "name" || name == "tags" || (is_service ? name == path : name == "zone" || name == "leader");
      if (!is_of_both && is_of_agent(name, node)) {
        refuse_setting_below("[[" + path + "]]", name, node);
      } else if (is_service) {
        look_at_inner_tables(path + "." + name, node);
      } else if (auto value = value_of(path + "." + name, node)) {
        entries.push_back({name, where(node.source()), *std::move(value)});
      }
    }
    if (out_.errors.size() > errors) return;
    if (!is_service)
      return out_.given.push_back({path, where(table.source()), std::vector<settings::Table>{entries}, before});
    // A service is passed on as JSON, because it has the same reader as one that comes over HTTP.
    std::ostringstream json;
    json << toml::json_formatter(table, toml::json_formatter::default_flags & ~toml::format_flags::indentation);
    out_.given.push_back({path, where(table.source()), settings::Texts{json.str()}});
  }

  void look_at_inner_tables(const std::string& path, const toml::node& node) {
    if (const auto* list = node.as_array()) {
      for (const auto& entry : *list) look_at_inner_tables(path, entry);
    }
    const auto* table = node.as_table();
    if (table == nullptr) return;
    const bool is_free = path.ends_with(".meta") || path.ends_with(".header");
    for (const auto& [key, inner] : *table) {
      const std::string name(key.str());
      if (is_free) {
        look_at_free_entry(path, *table, name, inner);
      } else {
        look_at_inner_tables(path + "." + name, inner);
      }
    }
  }

  void refuse_setting_below(const std::string& head, const std::string& name, const toml::node& node) {
    add_error(node, name, "it is a setting of the agent, but is below " + head, "write it above the first table");
  }

  // In a table whose keys the user chooses, a text with the name of a setting may be meant, so it is only a
  // warning. Between braces it is certainly meant. Returns false if it has added an error.
  bool look_at_free_entry(const std::string& path, const toml::table& table, const std::string& name,
                          const toml::node& node) {
    if (table.is_inline() || !is_of_agent(name, node)) return true;
    if (!node.is_string() && !(node.is_array() && path.ends_with(".header"))) {
      refuse_setting_below("[" + path + "]", name, node);
      return false;
    }
    out_.warnings.push_back(where(node.source()) + ": " + name + " is below [" + path +
                            "], so it is an entry of that table and not the setting of this name; write it above "
                            "the first table, or if the entry is meant, write " +
                            path.substr(path.rfind('.') + 1) + " = { " + name + " = ... }");
    return true;
  }

  void read_texts(const std::string& path, const toml::table& table) {
    Tags texts;
    for (const auto& [key, node] : table) {
      const std::string name(key.str());
      if (!look_at_free_entry(path, table, name, node)) continue;
      if (!node.is_string()) {
        add_error(node, path + "." + name, "the value is not a string",
                  node.is_table() ? "put a key that has a dot in quotes: \"a.b\" = \"c\"" : "put it in quotes");
        continue;
      }
      texts[name] = node.as_string()->get();
      out_.entries[path + "." + name] = where(node.source());
    }
    out_.given.push_back({path, where(table.source()), std::move(texts)});
  }

  std::string name_;
  Written out_;
};

Written read_one(const std::string& path) {
  const auto text = disk::read_file(path);
  if (!text) {
    Written none;
    none.files = {path};
    none.errors = {{"--config", "", text.error().cause, text.error().cure}};
    return none;
  }
  Written out = read_config_text(*text, path);
  struct stat status{};
  if (!text->empty() || ::stat(path.c_str(), &status) != 0) return out;
  if (S_ISFIFO(status.st_mode)) {  // such as `<(make-config)`
    out.empty_files = {{EmptyFile::Why::read_before,
                        {path, "", "this is a pipe, and it can be read only once",
                         "write the configuration to a file to reload it, or restart the agent"}}};
  } else if (S_ISREG(status.st_mode)) {
    out.empty_files = {{EmptyFile::Why::empty,
                        {path, "", "it is empty now: somebody may be writing it, or the disk was full",
                         "write the configuration and reload again; a comment alone takes all settings back"}}};
  }
  return out;
}

// If both files have a key, the value of the later one counts.
void lay_over(Written& all, Written later) {
  const auto note = [&](const std::string& key, const std::string& now, const std::string& before) {
    all.notes.push_back(now + ": " + key + " counts, and not that of " + before);
  };
  // False: the later file replaces all of the earlier value.
  const auto counts_still = [&](Given& before, const Given& now) {
    const auto* texts = std::get_if<Tags>(&now.value);
    auto* old = std::get_if<Tags>(&before.value);
    if (texts == nullptr || old == nullptr) {
      note(now.key, now.where, before.where);
      return false;
    }
    for (const auto& [name, text] : *texts) {  // tables are merged line by line
      const std::string key = now.key + "." + name;
      if (old->erase(name) > 0) note(key, later.entries[key], all.entries[key]);
    }
    return true;
  };
  for (const Given& now : later.given) {
    const auto* setting = find_setting(now.key);
    if (now.key == "join" || (setting != nullptr && setting->type.kind == settings::Kind::tables)) continue;
    for (auto before = all.given.begin(); before != all.given.end();)
      before = before->key != now.key || counts_still(*before, now) ? std::next(before) : all.given.erase(before);
  }
  const auto append = [](auto& to, auto& from) { std::ranges::move(from, std::back_inserter(to)); };
  append(all.files, later.files);
  append(all.given, later.given);
  append(all.errors, later.errors);
  append(all.warnings, later.warnings);
  append(all.empty_files, later.empty_files);
  for (auto& [key, where] : later.entries) all.entries[key] = std::move(where);
}

Written read_directory(const std::string& path) {
  Written all;
  std::vector<std::string> names;
  std::vector<std::string> others;
  std::error_code error;
  std::error_code gone;  // a link to nothing is no directory; read_file reports it
  for (fs::directory_iterator entry(path, error), end; !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (name.starts_with('.') || entry->is_directory(gone)) continue;
    (name.ends_with(".toml") ? names : others).push_back(name);
  }
  if (error) {
    all.errors = {{"--config", "", "cannot read the directory " + path + ": " + error.message(),
                   "check the path and who may read it"}};
    return all;
  }
  std::ranges::sort(names);
  std::ranges::sort(others);
  for (const std::string& name : names) lay_over(all, read_one((fs::path(path) / name).string()));
  if (!others.empty())
    all.notes.push_back(path + ": not read, since only names that end in .toml are: " + base::listed(others));
  if (names.empty()) {
    all.warnings.push_back(path +
                           " has no file whose name ends in .toml: every setting has its default, except those set "
                           "by flags or the environment");
    all.empty_files = {{EmptyFile::Why::empty,
                        {path, "", "no file in it ends in .toml any more: its disk may be away",
                         "put the files back and reload again; one with a comment alone takes all settings back"}}};
  }
  return all;
}

}  // namespace

Written read_config_text(std::string_view toml, std::string_view name) { return TomlReader(name).read(toml); }

Written read_config_path(const std::string& path) {
  std::error_code error;
  if (fs::is_directory(path, error)) return read_directory(path);
  Written file = read_one(path);
  if (!file.empty_files.empty() && file.empty_files.front().why == EmptyFile::Why::empty)
    file.warnings.push_back(
        path + " is empty: every setting has its default, except those set by flags or the environment");
  return file;
}

}  // namespace hearsay::agent
