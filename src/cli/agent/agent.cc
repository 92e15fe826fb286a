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
          flag,
          [&options, flag, key](const std::string& value) {
            options.settings.push_back({key, flag, value});
          },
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

// This file is to replace Serf's, so it needs their secrets.
void print_converted(const agent::Loaded& loaded, Terminal& terminal) {
  std::string head;
  for (const auto& line : loaded.not_taken_over) head += "# " + printable(line) + "\n";
  const std::string text = agent::print_config(loaded.config, agent::ShowSecrets::yes);
  terminal.out(head + (head.empty() ? "" : "\n") + text);
  for (const auto& warning : loaded.warnings) terminal.err("warning: " + printable(warning) + "\n");
  if (text != agent::print_config(loaded.config))
    terminal.err("warning: this configuration holds secret keys: let only the agent's user read its file\n");
}

int run_agent(const AgentOptions& options, Terminal& terminal) {
  agent::FromEnvironment environment = agent::read_environment(environ);
  const std::optional<std::string> file = options.config_file ? options.config_file : environment.config_file;
  std::vector<agent::Given> given = std::move(environment.given);
  given.insert(given.end(), options.settings.begin(), options.settings.end());
  const auto load_all = [file, given, serf = options.serf_config] { return agent::load_config(file, given, serf); };
  agent::Loaded loaded = load_all();
  if (!options.check && !options.print_config) loaded = agent::wait_until_booted(std::move(loaded), load_all);
  loaded.warnings.insert(loaded.warnings.end(), environment.warnings.begin(), environment.warnings.end());
  if (!loaded.faults.empty()) {
    const std::size_t count = loaded.faults.size();
    std::string text = "hearsay agent: the configuration has " +
                       (count == 1 ? std::string("an error") : std::to_string(count) + " errors") + "\n";
    bool usage = true;
    for (const auto& fault : loaded.faults) {
      text += "  " + printable(describe(fault)) + "\n";
      usage = usage && agent::origin_of(fault.where) == agent::Origin::flag && fault.where != "--config";
    }
    // A misspelt variable may be the reason for a missing setting.
    for (const auto& warning : environment.warnings) text += "  " + printable(warning) + "\n";
    terminal.err(text);
    return usage ? kUsage : kFailed;
  }
  if (options.print_config && !options.serf_config.empty()) {
    print_converted(loaded, terminal);
    return kDone;
  }
  if (options.print_config) {
    terminal.out(agent::print_config(loaded.config));
    for (const auto& warning : loaded.warnings) terminal.err("warning: " + printable(warning) + "\n");
    return kDone;
  }
  if (options.check) {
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
    for (const auto& warning : loaded.warnings) terminal.err("warning: " + printable(warning) + "\n");
    for (const auto& note : loaded.notes) terminal.err("note: " + printable(note) + "\n");
    terminal.out("the configuration is valid\n");
    return kDone;
  }
  // Without a file, a reload would change nothing.
  const bool reads_files = file || !options.serf_config.empty() || !loaded.config.tags_file.empty() ||
                           loaded.config.certificate || !loaded.config.http_read_token_file.empty() ||
                           !loaded.config.http_write_token_file.empty() || !loaded.config.keyring_file.empty();
  return agent::run_agent(std::move(loaded.config), loaded.warnings,
                          reads_files ? std::function<agent::Loaded()>(load_all) : nullptr);
}

}  // namespace

Command agent_command() { return {"agent", "Run an agent: a member of the cluster", &declare_agent, &run_agent}; }

}  // namespace hearsay::cli
