// Generates the pages of docs/reference about settings and commands, from what the program knows.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <iterator>
#include <regex>
#include <set>

#include "agent/config/environment.h"
#include "agent/config/schema.h"
#include "agent/config/settings.h"
#include "base/words.h"
#include "cli/help/examples.h"
#include "cli/help/manual.h"
#include "cli/sync/config.h"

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
std::string others_of(const settings::Description& setting, const CLI::App& agent) {
  std::string flag = "--" + std::string(setting.key == "tags" ? "tag" : setting.key);
  std::ranges::replace(flag, '_', '-');
  const bool is_in_files = setting.type.kind == settings::Kind::tables;
  return (agent.get_option_no_throw(flag) == nullptr ? "" : code(flag) + " ") +
         code(is_in_files ? "" : agent::variable_of(setting.key));
}

constexpr const char* kSettingsHead = R"(# Settings

Every key of an agent's configuration. [Configuration](../configuration.md) tells how to set them, `hearsay info --settings KEY`
which value an agent has. `1s (wan 5s)`: the default is 1s, and 5s with `profile = "wan"`. Reload "no": a change needs a restart.
Library "yes": [C and Python](../c-and-python.md#settings) take it, too.

## The agent
)";
constexpr const char* kSettingsColumns =
    "\n| key | also as | default | values | meaning | reload | library |\n|---|---|---|---|---|---|---|\n";

std::string table_of_keys(const settings::Descriptions& rows) {
  std::string out = "| key | default | values | meaning |\n|---|---|---|---|\n";
  for (const settings::Description& row : rows) {
    out += "| " + code(row.key);
    for (const std::string& alias : base::split_at(row.aliases, " ")) out += ", " + code(alias);
    out += " | " + code(agent::fixed_default(row)) + " | " + range_text(row.type) + " | " + cell(row.help) + " |\n";
  }
  return out;
}

// A section for each table that these rows have, and for the tables within.
std::string inner_tables(const settings::Descriptions& rows, const std::string& prefix) {
  std::string out;
  for (const settings::Description& table : rows) {
    if (table.type.keys == nullptr) continue;
    const std::string path =
        prefix + std::string(table.key) + (table.type.kind == settings::Kind::map ? ".NAME" : "");
    out += "\n## " + code(table.type.kind == settings::Kind::tables ? "[[" + path + "]]" : "[" + path + "]") +
           "\n\n" + table_of_keys(table.type.keys());
    out += inner_tables(table.type.keys(), path + ".");
  }
  return out;
}

std::string settings_page(const CLI::App& program) {
  std::string out = std::string(kSettingsHead) + kSettingsColumns;
  host::MemberConfig member;
  const settings::Settings of_library = host::member_settings(member);
  const auto sections = agent::config_sections();
  std::string open;
  for (const settings::Description& setting : agent::all_settings()) {
    if (const std::string section = agent::split_key(setting.key).first; section != open) {
      open = section;
      out += "\n## `[" + section + "]`\n\n" + cell(settings::find_key(sections, section)->help) + "\n" +
             kSettingsColumns;
    }
    out += "| " + code(setting.key) + " | " + others_of(setting, *program.get_subcommand("agent")) + " | " +
           cell(agent::default_of(setting)) + " | " + range_text(setting.type) + " | " + cell(setting.help) +
           " | " + (setting.reloads ? "yes" : "no") + " | " +
           (find_key(of_library, setting.key) != nullptr ? "yes" : "no") + " |\n";
  }
  return out + inner_tables(agent::all_settings(), "") +
         "\n## A sync\n\nThese are not the agent's keys, but those of [a file for `hearsay "
         "sync`](../deploying.md).\n\n" +
         table_of_keys(settings::describe(SyncConfig().rows()));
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
  if (!inner.empty()) out += "\n## " + full_name(&app) + "\n\n" + cell(app.get_description()) + ".\n";
  for (const CLI::App* command : inner) write_command(*command, known, out);
  if (!inner.empty()) return;
  out += "\n## " + full_name(&app) + "\n\n`" + usage_of(app) + "`\n\n" + cell(app.get_description()) + ".\n";
  std::string rows;
  for (const CLI::Option* option : shown_options(app)) {
    const std::string row = row_of(*option);
    if (!known.contains(row)) rows += row;
  }
  if (!rows.empty()) out += "\n| option | meaning |\n|---|---|\n" + rows;
  out += "\n```sh\n";
  for (const std::string& example : examples_of(app)) out += example + "\n";
  out += "```\n";
}

// A line for each heading of --help, with links to its commands.
std::string commands_by_task(const CLI::App& program) {
  std::string out = "\n## Commands by task\n";
  std::string heading;
  for (const CLI::App* command : commands_of(program)) {
    out += command->get_group() == heading ? ", " : "\n- " + command->get_group() + ": ";
    heading = command->get_group();
    out += "[" + command->get_name() + "](#hearsay-" + command->get_name() + ")";
  }
  return out + "\n";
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
  out += commands_by_task(program);
  for (const CLI::App* command : commands_of(program)) write_command(*command, known, out);
  return out;
}

}  // namespace

std::string reference_page(const CLI::App& app, std::string_view page) {
  if (page == "settings") return settings_page(app);
  if (page == "schema") return agent::config_schema();
  return page == "commands" ? commands_page(app) : std::string();
}

}  // namespace hearsay::cli
