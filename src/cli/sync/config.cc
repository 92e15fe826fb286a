#include "cli/sync/config.h"

#include <toml++/toml.h>

#include <filesystem>

#include "base/utf8.h"
#include "cli/kv/copy.h"
#include "hearsay/rollouts.h"
#include "settings/tables.h"
#include "settings/types.h"

namespace hearsay::cli {
namespace {

// None: no key of a sync takes such a value.
std::optional<settings::Value> sync_value_of(const toml::node& node) {
  if (const auto* flag = node.as_boolean()) return flag->get();
  const auto text_of = [](const toml::node& item) {
    return item.is_integer() ? std::optional(std::to_string(item.as_integer()->get()))
                             : item.value_exact<std::string>();
  };
  if (!node.is_array()) return text_of(node);
  settings::Texts texts;
  for (const toml::node& entry : *node.as_array()) {
    const auto text = text_of(entry);
    if (!text) return std::nullopt;
    texts.push_back(*text);
  }
  return texts;
}

// Variables, quotes and comments, which are doubtful in other texts, are the shell's business.
settings::Read read_shell_command(const settings::Input& in, std::string& to) {
  settings::Texts doubts;
  return settings::read_text({in.given, in.type, doubts}, to);
}
settings::Field shell_command(std::string& place) {
  return settings::field<read_shell_command, settings::toml_text>(place, {settings::Kind::text, ""});
}

// What is wrong, or empty.
std::string read_sync_key(const std::string& key, const toml::node& node, const std::string& where,
                          SyncConfig& config) {
  const auto value = sync_value_of(node);
  if (!value)
    return where + ": " + key + (node.is_table() ? ": this file has no tables" : ": put its value in quotes");
  const settings::Given given{key, where, *value};
  settings::Texts doubts;
  const settings::Type table{settings::Kind::table, ""};
  if (const auto wrong = settings::read_table({given}, config.rows(), {given, table, doubts}))
    return where + ": " + wrong->cause + "; " + wrong->cure;
  return doubts.empty() ? "" : doubts.front();
}

std::vector<std::string> contradictions_in(const SyncConfig& config, const toml::table& given) {
  std::vector<std::string> found;
  const SyncOptions options = config.options();
  if (!options.dir.starts_with('/'))
    found.emplace_back("dir must be an absolute path, such as \"/etc/nginx/hearsay\"");
  if (std::error_code ignored; std::filesystem::is_regular_file(options.dir, ignored))
    found.push_back("dir must be a directory, but " + options.dir + " is a file");
  if (options.prefix.empty()) found.emplace_back("prefix is missing; write for example prefix = \"web/\"");
  const auto require = [&](const std::string& key, bool holds, const char* condition) {
    if (given.contains(key) && !holds) found.push_back(key + " has an effect only " + condition);
  };
  require("read_only_check", !options.check.empty(), "with check");
  require("healthy", options.stages.has_value(), "with stages");
  require("soak", options.stages.has_value(), "with stages");
  require("render_pause", options.templates, "with templates = true");
  require("templates", !options.templates || config.source == SyncSource::keys, "with source = \"keys\"");
  require("spread", config.source == SyncSource::files && !options.stages,
          "with source = \"files\", and without stages");
  if (given.contains("stages") && !options.prefix.empty()) {
    if (const auto error = fault_of(StepRollout{options.prefix, options.stages.value_or(""), config.soak}))
      found.push_back(describe(*error));
  }
  return found;
}

}  // namespace

settings::Settings SyncConfig::rows() {
  using namespace std::chrono_literals;
  using settings::duration, settings::path, settings::text;
  return {
      {"dir", path(plain.dir), "The directory, as an absolute path. Other files in it are left alone. Required."},
      {"prefix", text(plain.prefix), "What is below it becomes the directory's files: `web/`. Required."},
      {"source", settings::choice<SyncSource::files>(source),
       "Whether it takes keys, like `kv sync`, or large files, like `file sync`."},
      {"check", shell_command(plain.check),
       "A shell command that must accept each new version, which it finds in `$HEARSAY_DIR`."},
      {"read_only_check", settings::boolean(plain.read_only_check),
       "Promises that `check` writes nothing into `$HEARSAY_DIR`. With more than 1,000 keys, only changed files "
       "are then written."},
      {"then", shell_command(plain.then), "A shell command that runs after each change."},
      {"command_timeout", duration(command_timeout, 1ms, 24h), "How long either command may take."},
      {"stages", settings::names(stages, "a list of stages, such as \"1,10%,50%\""),
       "Members take turns, and take a failed version back: `\"1,10%,50%\"`. See docs/rollouts.md."},
      {"healthy", settings::names(plain.healthy, "a list of services, such as [\"web\"]"),
       "Services of this agent that must stay passing with a new version."},
      {"soak", duration(soak, 0s, 168h), "How long this member must stay healthy with a new version."},
      {"templates", settings::boolean(plain.templates),
       "Renders each key `NAME.mustache` as the file `NAME`. See docs/templates.md."},
      {"render_pause", duration(render_pause, 0s, 24h),
       "After the commands have run, a new output of the templates waits this long."},
      {"spread", duration(spread, 0s, 168h), "Waits a random time up to this before it takes new large files."},
      {"http", text(plain.http), "The agent: `HOST:PORT`, `https://HOST:PORT` or `unix:PATH`."},
      {"token_file", path(plain.token_file), "A file with a token, for a user other than root or the agent's."},
      {"ca_file", path(plain.ca_file), "For `https://`: the authority that has signed the agent's certificate."},
  };
}

SyncOptions SyncConfig::options() const {
  const auto as_flag = [](Duration time) { return std::to_string(time / std::chrono::milliseconds(1)) + "ms"; };
  SyncOptions options = plain;
  options.prefix = folder_prefix(plain.prefix);
  for (const std::string& stage : stages) options.stages = options.stages ? *options.stages + "," + stage : stage;
  options.timeout = as_flag(command_timeout);
  options.soak = as_flag(soak);
  options.render_pause = as_flag(render_pause);
  options.spread = as_flag(spread);
  return options;
}

Result<SyncConfig> read_sync_config(const std::string& name, std::string_view toml, const ClientOptions& client) {
  const auto place = [&](const toml::source_region& source) {
    return name + ":" + std::to_string(source.begin.line);
  };
  if (base::clean_text(toml) != toml || toml.contains('\0'))
    return fail(Errc::invalid_config, name + " is not UTF-8", "save it as UTF-8");
  toml::table table;
  try {
    table = toml::parse(toml);
  } catch (const toml::parse_error& error) {
    return fail(Errc::invalid_config,
                place(error.source()) + ": not valid TOML: " + std::string(error.description()),
                "strings need straight quotes: prefix = \"web/\"");
  }
  SyncConfig config;
  static_cast<ClientOptions&>(config.plain) = client;
  std::string mistakes;
  for (const auto& [key, node] : table) {
    const std::string mistake = read_sync_key(std::string(key.str()), node, place(node.source()), config);
    if (!mistake.empty()) mistakes += "\n" + mistake;
  }
  if (mistakes.empty()) {
    for (const std::string& mistake : contradictions_in(config, table)) mistakes += "\n" + name + ": " + mistake;
  }
  if (mistakes.empty()) return config;
  return fail(Errc::invalid_config, mistakes.substr(1));
}

}  // namespace hearsay::cli
