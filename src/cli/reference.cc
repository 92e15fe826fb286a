// Generates the pages of docs/reference about settings and commands, from what the program knows.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <iterator>
#include <regex>
#include <set>

#include "agent/environment.h"
#include "agent/setting_texts.h"
#include "agent/settings.h"
#include "cli/manual.h"

namespace hearsay::cli {
namespace {

// Text for the cell of a table: "docs/kv.md#siblings" becomes a link, and "|" is escaped.
std::string cell(std::string_view text) {
  static const std::regex page(R"(docs/([\w/-]+\.md)(#[\w-]+)?)");
  static const std::regex bar(R"(\|)");
  return std::regex_replace(std::regex_replace(std::string(text), page, "[$1](../$1$2)"), bar, R"(\|)");
}

std::string code(std::string_view text) { return text.empty() ? "" : "`" + cell(text) + "`"; }

// The other ways to set this key: a flag of `hearsay agent` and a variable, if they exist.
std::string others_of(const agent::Setting& setting, const CLI::App& agent) {
  std::string flag = "--" + std::string(setting.key == "tags" ? "tag" : setting.key);
  std::ranges::replace(flag, '_', '-');
  const bool is_in_files = std::ranges::find(agent::kListsOfTables, setting.key) != std::end(agent::kListsOfTables);
  return (agent.get_option_no_throw(flag) == nullptr ? "" : code(flag) + " ") +
         code(is_in_files ? "" : agent::variable_of(setting.key));
}

constexpr const char* kSettingsHead = R"(# Settings

Every key of an agent's configuration. [Configuration](../configuration.md) tells how to set them, `hearsay info --settings KEY`
which value an agent has. `1s (wan 5s)`: the default is 1s, and 5s with `profile = "wan"`. Reload "no": a change needs a restart.

## The agent
)";
constexpr const char* kSettingsColumns =
    "\n| key | also as | default | values | meaning | reload |\n|---|---|---|---|---|---|\n";

std::string settings_page(const CLI::App& program) {
  std::string out = std::string(kSettingsHead) + kSettingsColumns;
  std::string_view table;
  for (const agent::Setting& setting : agent::settings()) {
    const std::size_t dot = setting.key.find('.');
    const std::string_view its_table = dot == std::string_view::npos ? "" : setting.key.substr(0, dot);
    if (its_table != table) {
      table = its_table;
      out += "\n## `[" + std::string(table) + "]`\n\n" + cell(agent::meaning_of(table)) + "\n" + kSettingsColumns;
    }
    out += "| " + code(setting.key) + " | " + others_of(setting, *program.get_subcommand("agent")) + " | " +
           cell(agent::default_of(setting)) + " | " + agent::range_of(setting) + " | " +
           cell(agent::meaning_of(setting.key)) + " | " + (setting.reload ? "yes" : "no") + " |\n";
  }
  return out;
}

// A row of a command's table.
std::string row_of(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  return "| " + code(names_of(option) + (type.empty() ? "" : " " + type)) + " | " + cell(option.get_description()) +
         " |\n";
}

// The rows of the options that all commands for an agent share.
std::set<std::string> client_rows(const CLI::App& program) {
  std::set<std::string> rows;
  for (const char* name : {"--help", "--http", "--token-file", "--ca-file", "--format", "--no-color"})
    rows.insert(row_of(*program.get_subcommand("info")->get_option(name)));
  return rows;
}

void write_command(const CLI::App& app, const std::set<std::string>& known, std::string& out) {
  const auto inner = commands_of(app);
  for (const CLI::App* command : inner) write_command(*command, known, out);
  if (!inner.empty()) return;
  out += "\n## " + full_name(&app) + "\n\n`" + usage_of(app) + "`\n\n" + cell(app.get_description()) + ".\n";
  std::string rows;
  for (const CLI::Option* option : app.get_options()) {
    const std::string row = row_of(*option);
    if (!known.contains(row)) rows += row;
  }
  if (!rows.empty()) out += "\n| option | meaning |\n|---|---|\n" + rows;
}

constexpr const char* kCommandsHead = R"(# Commands

What `hearsay COMMAND --help` says of each. `hearsay help --man` prints the same as a manual page.

| exit status | meaning |
|---|---|
| 0 | done |
| 1 | failed |
| 2 | wrong usage |
| 3 | what was asked for does not hold: nobody leads, members differ, a simulation does not meet an expectation |

Commands that ask an agent have these options as well:

| option | meaning |
|---|---|
)";

std::string commands_page(const CLI::App& program) {
  const auto known = client_rows(program);
  std::string out = kCommandsHead;
  for (const std::string& row : known) out += row;
  for (const CLI::App* command : commands_of(program)) write_command(*command, known, out);
  return out;
}

}  // namespace

std::string reference_page(const CLI::App& app, std::string_view page) {
  if (page == "settings") return settings_page(app);
  return page == "commands" ? commands_page(app) : std::string();
}

}  // namespace hearsay::cli
