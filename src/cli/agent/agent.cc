// `hearsay agent`: reads the configuration, and runs the agent.
#include <unistd.h>
#include <CLI/CLI.hpp>
#include <algorithm>

#include "agent/access/access.h"
#include "agent/agent.h"
#include "agent/config/environment.h"
#include "agent/process/boot.h"
#include "agent/serf/config/snapshot.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

struct AgentOptions {
  std::optional<std::string> config_file;
  std::vector<std::string> serf_config;
  std::vector<agent::Given> settings;
  bool check = false;
  bool print_config = false;
};

// Adds a flag that sets a key of the configuration.
CLI::Option* add_setting(CLI::App& app, AgentOptions& options, const std::string& flag, const std::string& key,
                         const char* type, const char* help) {
  return app
      .add_option_function<std::string>(
          flag, [&options, flag, key](const std::string& value) { options.settings.push_back({key, flag, value}); },
          help)
      ->type_name(type);
}

void add_list_setting(CLI::App& app, AgentOptions& options, const std::string& flag, const std::string& key,
                      const char* type, const char* help) {
  const auto take = [&options, flag, key](const std::vector<std::string>& values) {
    options.settings.push_back({key, flag, values});
  };
  repeatable(app.add_option_function<std::vector<std::string>>(flag, take, help), type);
}

void declare_agent(CLI::App& app, AgentOptions& options) {
  app.add_option(
         "--config", options.config_file,
         "a TOML file, or a directory of them; the environment and flags override it (default: HEARSAY_CONFIG)")
      ->type_name("FILE");
  add_each(app, "--serf-config", "FILE",
           "a JSON file of Serf, or a directory of them; all other sources override it; repeatable",
           [&options](const std::string& path) { options.serf_config.push_back(path); });
  add_setting(app, options, "--name", "name", "NAME", "unique in the cluster (default: the host's name)");
  add_setting(app, options, "--bind", "bind", "ADDR[:PORT]",
              "where to listen, UDP and TCP: an IP, an interface or a host name (default: everywhere, port 7946)");
  add_setting(
      app, options, "--advertise", "advertise", "ADDR[:PORT]",
      "the address that others connect to (default: the bound address, or one that is found on this machine)");
  add_setting(app, options, "--http", "http", "ADDR[:PORT]",
              "the HTTP interface; \"\" switches it off (default: 127.0.0.1:7980)");
  add_setting(app, options, "--http-socket", "http_socket", "PATH",
              "the HTTP interface on a Unix socket as well; \"\": none");
  add_setting(app, options, "--serf-rpc", "serf_rpc", "ADDR[:PORT]",
              "serve Serf's RPC, for the `serf` command: 127.0.0.1:7373 (default: off)");
  add_list_setting(app, options, "--join", "join", "PEER",
                   "a peer to look for, HOST[:PORT], until a member is there; repeatable");
  add_setting(app, options, "--data-dir", "data_dir", "DIR",
              "keeps incarnation and peers across restarts; \"\": nothing is kept");
  add_setting(app, options, "--encrypt", "encrypt", "KEY",
              "a key from `hearsay keygen`; it shows in `ps`, so prefer --keyring-file");
  add_setting(app, options, "--keyring-file", "keyring_file", "FILE",
              "a JSON list of keys; the first one encrypts; \"\": none");
  add_setting(app, options, "--cluster", "cluster", "NAME",
              "the cluster's name: nodes with a different one are refused; \"\": none");
  add_setting(app, options, "--zone", "zone", "NAME", "the data centre or network of this machine; \"\": none");
  add_setting(app, options, "--label", "label", "TEXT",
              "separates clusters on one network; not with Serf agents; \"\": none");
  add_list_setting(app, options, "--tag", "tags", "KEY=VALUE", "published with this member; repeatable");
  add_setting(app, options, "--family", "family", "swim|heartbeat",
              "how nodes learn of each other; the same in the whole cluster (default: swim)");
  add_setting(app, options, "--profile", "profile", "local|lan|wan",
              "timings for the distance between nodes (default: lan)");
  add_setting(app, options, "--log-level", "log_level", "LEVEL", "debug, info, warning or error (default: info)");
  add_setting(app, options, "--log-format", "log_format", "text|json", "the log on standard error (default: text)");
  add_each(app, "--set", "KEY=VALUE", "any other key, for example swim.probe_interval=500ms; repeatable",
           [&options](const std::string& pair) { options.settings.push_back(pair_of(pair)); });
  app.add_flag("--check", options.check, "only check the configuration");
  app.add_flag("--print-config", options.print_config,
               "print the effective configuration and exit; with --serf-config, also its keys");
}

void print_config_warnings(const agent::Loaded& loaded, Terminal& terminal) {
  for (const auto& warning : loaded.warnings) terminal.err("warning: " + printable(warning) + "\n");
}

int print_effective(const agent::Loaded& loaded, Terminal& terminal) {
  terminal.out(agent::print_config(loaded.config));
  print_config_warnings(loaded, terminal);
  return kDone;
}

// This file is to replace Serf's, so it needs their secrets.
int print_converted(const agent::Loaded& loaded, Terminal& terminal) {
  std::string head;
  for (const auto& line : loaded.not_taken_over) head += "# " + printable(line) + "\n";
  const std::string text = agent::print_config(loaded.config, agent::ShowSecrets::yes);
  terminal.out(head + (head.empty() ? "" : "\n") + text);
  print_config_warnings(loaded, terminal);
  if (text != agent::print_config(loaded.config))
    terminal.err("warning: this configuration holds secret keys: let only the agent's user read its file\n");
  return kDone;
}

// Lists all errors at once. They count as wrong usage only if all are in flags: otherwise the fix is in a file or
// in the environment.
int report_config_errors(const agent::Loaded& loaded, const agent::FromEnvironment& environment,
                         Terminal& terminal) {
  const std::size_t count = loaded.errors.size();
  std::string text = "hearsay agent: the configuration has " +
                     (count == 1 ? std::string("an error") : std::to_string(count) + " errors") + "\n";
  bool usage = true;
  for (const auto& error : loaded.errors) {
    text += "  " + printable(describe(error)) + "\n";
    usage = usage && agent::origin_of(error.where) == agent::Origin::flag && error.where != "--config";
  }
  // A misspelt variable may be the reason for a missing setting.
  for (const auto& warning : environment.warnings) text += "  " + printable(warning) + "\n";
  terminal.err(text);
  return usage ? kUsage : kFailed;
}

// For --check: tries the files that a start would need, without starting.
int check_agent_files(const AgentOptions& options, agent::Loaded& loaded, Terminal& terminal) {
  if (const auto access = agent::Access::open(loaded.config); !access)
    return report(terminal, "agent", access.error());
  if (const auto snapshot = agent::check_serf_snapshot(loaded.config); !snapshot)
    return report(terminal, "agent", snapshot.error());
  for (const auto& [path, key] :
       {std::pair(loaded.config.data_dir, "data_dir"), {loaded.config.tags_file, "tags_file"}}) {
    const auto writable = path.empty() ? Result<void>() : disk::check_writable(path, key);
    if (writable) continue;
    // Otherwise only a warning, because another user may check the agent's configuration.
    if (!options.serf_config.empty() && path == loaded.config.data_dir)
      return report(terminal, "agent", writable.error());
    loaded.warnings.push_back(describe(writable.error()));
  }
  print_config_warnings(loaded, terminal);
  for (const auto& note : loaded.notes) terminal.err("note: " + printable(note) + "\n");
  terminal.out("the configuration is valid\n");
  return kDone;
}

// Flags and the environment cannot change while the agent runs, so only a file gives a reload something to do.
bool names_reloadable_file(const agent::Loaded& loaded) {
  const auto& config = loaded.config;
  return !config.tags_file.empty() || config.certificate || !config.http_read_token_file.empty() ||
         !config.http_write_token_file.empty() || !config.keyring_file.empty() || !config.service_files.empty();
}

int run_agent(const AgentOptions& options, Terminal& terminal) {
  agent::FromEnvironment environment = agent::read_environment(environ);
  const std::optional<std::string> file = options.config_file ? options.config_file : environment.config_file;
  std::vector<agent::Given> given = std::move(environment.given);
  // Flags come last, so that they override the environment.
  given.insert(given.end(), options.settings.begin(), options.settings.end());
  const auto load_all = [file, given, serf = options.serf_config] { return agent::load_config(file, given, serf); };
  agent::Loaded loaded = load_all();
  // A machine that boots may not have its address yet. Only a real start waits for that.
  if (!options.check && !options.print_config) loaded = agent::wait_until_booted(std::move(loaded), load_all);
  loaded.warnings.insert(loaded.warnings.end(), environment.warnings.begin(), environment.warnings.end());
  if (!loaded.errors.empty()) return report_config_errors(loaded, environment, terminal);
  if (options.print_config)
    return options.serf_config.empty() ? print_effective(loaded, terminal) : print_converted(loaded, terminal);
  if (options.check) return check_agent_files(options, loaded, terminal);
  const bool reads_files = file || !options.serf_config.empty() || names_reloadable_file(loaded);
  return agent::run_agent(std::move(loaded.config), loaded.warnings,
                          reads_files ? std::function<agent::Loaded()>(load_all) : nullptr);
}

}  // namespace

Command agent_command() { return {"agent", "Run an agent: a member of the cluster", &declare_agent, &run_agent}; }

}  // namespace hearsay::cli
