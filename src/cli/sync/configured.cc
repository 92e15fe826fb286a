// `hearsay sync`: runs `kv sync` or `file sync` with the settings of a file, usually under systemd.
#include <toml++/toml.h>

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <sstream>

#include "agent/process/systemd.h"
#include "cli/kv/copy.h"
#include "cli/sync/config.h"
#include "http/json.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

struct ConfiguredSyncOptions : ClientOptions {
  std::string file;
  bool only_checks = false;
};

void declare_sync(CLI::App& app, ConfiguredSyncOptions& options) {
  add_client_options(app, options);
  app.add_option("FILE", options.file, "its settings in TOML, such as /etc/hearsay/sync/web.toml")
      ->required()
      ->type_name("");
  app.add_flag("--check", options.only_checks, "check the file, print its settings, and exit");
}

int print_sync_settings(SyncConfig config, bool as_json, Terminal& terminal) {
  std::string text;
  for (const settings::Setting& row : config.rows()) {
    if (!row.show().empty()) text += std::string(row.key) + " = " + row.show() + "\n";
  }
  if (!as_json) {
    print_value(terminal, text);
    return kDone;
  }
  const toml::table table = toml::parse(text);
  std::ostringstream json;
  json << toml::json_formatter(table);
  return print_json(terminal, http::parse_json(json.str()).value());
}

int run_sync(const ConfiguredSyncOptions& given, Terminal& terminal) {
  // Its commands run as this user, and the agent's user may own the directory above it.
  const auto text = given.only_checks ? disk::read_text_file(given.file) : disk::read_trusted_file(given.file);
  const auto config =
      text.and_then([&](const std::string& toml) { return read_sync_config(given.file, toml, given); });
  if (!config) return wrong_usage(terminal, "sync", config.error());
  SyncOptions options = config->options();
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "sync", client.error());
  if (given.only_checks) return print_sync_settings(*config, given.json, terminal);
  options.notify_socket = agent::take_systemd_contact().socket;
  return config->source == SyncSource::keys ? run_kv_sync(options, terminal)
                                            : run_file_sync(*client, options, terminal);
}

}  // namespace

Command sync_command() {
  return {"sync", "Keep a directory up to date, with the settings of a file", &declare_sync, &run_sync};
}

}  // namespace hearsay::cli
