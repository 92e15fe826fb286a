// `hearsay info`: an agent's health, queues and losses, or its settings in force.
#include <CLI/CLI.hpp>
#include <algorithm>

#include "agent/config/settings.h"
#include "base/duration_text.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "hearsay/counters.h"
#include "hearsay/socket_counters.h"

namespace hearsay::cli {
namespace {

struct InfoOptions : ClientOptions {
  bool all = false;  // counters
  bool settings_in_force = false;
  std::string key;  // only this setting, or those of this table
};

void declare_info(CLI::App& app, InfoOptions& options) {
  add_client_options(app, options);
  app.add_flag("--all", options.all, "all counters, not only what was dropped or failed");
  auto* settings =
      app.add_flag("--settings", options.settings_in_force, "the settings in force, and where each comes from");
  app.add_option("KEY", options.key, "also explain one setting, such as swim.probe_interval")
      ->type_name("")
      ->needs(settings);
}

std::string yes_no(bool value) { return value ? "yes" : "no"; }
std::string ms_text(std::int64_t ms) { return base::duration_text(std::chrono::milliseconds(ms)); }

const char* help_of_counter(std::string_view name) {
  for (std::size_t i = 0; i < kCounts; ++i) {
    const auto count = static_cast<Count>(i);
    if (name == name_of(count)) return help_of(count);
  }
#define HEARSAY_SOCKET_COUNTER(counter, help) \
  if (name == #counter) return help;
  HEARSAY_SOCKET_COUNTERS(HEARSAY_SOCKET_COUNTER)
#undef HEARSAY_SOCKET_COUNTER
  return "";
}

void print_group(Terminal& terminal, std::string_view title, const Table& table) {
  terminal.out(terminal.paint(Style::bold, title) + "\n" + table.render(terminal));
}

// Prints what the program knows about a setting without asking an agent.
void explain(const settings::Description& setting, Terminal& terminal) {
  const std::string initial = agent::default_of(setting);
  const std::string range = range_text(setting.type);
  terminal.out(std::string(setting.help) + "\n" + (initial.empty() ? "" : "Default: " + initial + "\n") +
               (range.empty() ? "" : "Values: " + range + "\n") + "\n");
}

// Prints the settings in force, and where each value comes from.
int show_settings(const ApiClient& client, const InfoOptions& options, Terminal& terminal) {
  const settings::Description* known = agent::find_setting(options.key);
  if (known != nullptr && !options.json) explain(*known, terminal);
  auto answer = client.call(api::kListSettings);
  if (!answer) return report(terminal, "info", answer.error());
  std::erase_if(answer.answer.settings, [&](const api::Setting& setting) {
    return !options.key.empty() && setting.key != options.key && !setting.key.starts_with(options.key + ".");
  });
  if (options.json) return print_json(terminal, api::to_json<api::SettingList>(*answer));
  if (answer->settings.empty()) {
    return report(
        terminal, "info",
        {Errc::not_found, "there is no setting \"" + options.key + "\"", agent::suggest_setting(options.key)});
  }
  Table table({"Key", "Value", "From", "Reload"});
  for (const auto& setting : answer->settings) {
    const std::string& where = setting.where;
    const std::string& source = setting.source;
    const std::string from = where.empty() ? source : source == "environment" ? source + ", " + where : where;
    table.add({{printable(setting.key)},
               {or_dash(setting.value)},
               {printable(from), from == "default" ? Style::dim : Style::plain},
               {yes_no(setting.reload)}});
  }
  terminal.out(table.render(terminal));
  return kDone;
}

// Nodes that were not admitted, and why.
void show_refused(const api::Info& info, Terminal& terminal) {
  const auto& refused = info.refused;
  if (refused.empty()) return;
  Table table({});
  for (const auto& refusal : refused) {
    table.add({{"  " + printable(refusal.name), Style::warn},
               {printable(refusal.addr)},
               {age_text(refusal.last_age_ms) + " ago"},
               {std::to_string(refusal.count) + "x"},
               {printable(refusal.reason)}});
  }
  print_group(terminal, "not admitted lately", table);
}

// With one decimal.
std::string phi_text(double phi) {
  const double value = std::clamp(phi, 0.0, 1e6);
  const auto tenths = static_cast<long long>(value * 10);
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10);
}

// The heartbeat protocol's figures about the members that are closest to a suspicion.
void show_watched(const std::vector<api::Heartbeat>& watched, Terminal& terminal) {
  if (watched.empty()) return;
  Table table({"  member", "phi", "last heard", "mean", "deviation", "suspect at", "failed at"});
  for (const auto& watch : watched) {
    const bool learned = watch.mean_ms > 0;
    table.add({{"  " + printable(watch.member)},
               {phi_text(watch.phi)},
               {ms_text(watch.silent_for_ms) + " ago"},
               {learned ? ms_text(watch.mean_ms) : "-"},
               {learned ? ms_text(watch.deviation_ms) : "-"},
               {ms_text(watch.suspect_at_ms)},
               {ms_text(watch.failed_at_ms)}});
  }
  print_group(terminal, "members closest to a suspicion", table);
}

void show_agent(const api::Info& info, Terminal& terminal) {
  const auto& self = info.self;
  const auto& agent = info.agent;
  Table about({});
  about.add({{"  name"}, {printable(self.name)}});
  about.add({{"  status"}, {self.status, style_of(self.status)}});
  if (const auto zone = self.zone; !zone.empty()) about.add({{"  zone"}, {printable(zone)}});
  about.add({{"  version"}, {agent.version}});
  about.add({{"  started"}, {agent.started}});
  about.add({{"  gossip"}, {agent.gossip_addr}});
  about.add({{"  advertised"}, {agent.advertise_addr}});
  about.add({{"  HTTP"}, {or_dash(agent.http_addr)}});
  if (const auto https = agent.https_addr; !https.empty()) about.add({{"  HTTPS"}, {https}});
  if (!agent.http_socket.empty()) about.add({{"  HTTP socket"}, {printable(agent.http_socket)}});
  std::string keys;
  if (info.node.keys && !info.node.keys->held.empty()) keys = ", key " + printable(listed(info.node.keys->held));
  about.add({{"  encrypted"}, {yes_no(agent.encrypted) + keys}});
  about.add({{"  label"}, {or_dash(agent.label)}});
  about.add({{"  family"}, {info.node.family}});
  about.add({{"  profile"}, {agent.profile}});
  about.add({{"  data"}, {agent.data_dir.empty() ? "nothing is kept" : printable(agent.data_dir)}});
  about.add({{"  tags"}, {or_dash(tags_text(self.tags))}});
  print_group(terminal, "agent", about);
}

void show_members(const api::MemberCounts& counts, Terminal& terminal) {
  Table members({});
  for (const auto& [status, count] : {std::pair{"alive", counts.alive},
                                      {"suspect", counts.suspect},
                                      {"leaving", counts.leaving},
                                      {"left", counts.left},
                                      {"failed", counts.failed}})
    members.add(
        {{std::string("  ") + status, count == 0 ? Style::plain : style_of(status)}, {std::to_string(count)}});
  print_group(terminal, "members", members);
}

void show_state(const api::Info& info, Terminal& terminal) {
  const auto& self = info.self;
  const auto& node = info.node;
  const auto& http = info.http;
  const auto health = node.local_health;
  Table state({});
  state.add({{"  local health"},
             {health == 0 ? "0 (healthy)" : std::to_string(health) + " (this node is slow or cut off itself)",
              health == 0 ? Style::good : Style::warn}});
  if (const auto& beat = node.heartbeat; beat) {
    state.add({{"  heartbeat"}, {std::to_string(beat->heartbeat)}});
    state.add(
        {{"  news is at most"}, {base::duration_text(std::chrono::milliseconds(beat->age_of_news_ms)) + " old"}});
    state.add(
        {{"  highest phi"}, {phi_text(beat->highest_phi) + " of " + or_dash(printable(beat->highest_phi_member))}});
  }
  state.add({{"  incarnation"}, {std::to_string(self.incarnation)}});
  state.add({{"  Lamport time"}, {std::to_string(node.lamport)}});
  state.add({{"  suspicions running"}, {std::to_string(node.suspicions_running)}});
  state.add({{"  rumors queued"},
             {std::to_string(node.rumors_queued) + " (" + std::to_string(node.rumor_bytes_queued) + " bytes)"}});
  state.add({{"  pings for others"}, {std::to_string(node.relays_pending)}});
  state.add({{"  intents kept"}, {std::to_string(node.intents_kept)}});
  state.add({{"  gossip streams open"}, {std::to_string(node.streams_open)}});
  state.add({{"  watches"}, {std::to_string(node.lifelines) + " members"}});
  state.add({{"  is watched by"}, {std::to_string(node.watchers)}});
  state.add({{"  HTTP connections"}, {std::to_string(http.connections_open)}});
  state.add({{"  monitors"}, {std::to_string(http.streams_open)}});
  if (const auto& handlers = node.handlers; handlers && handlers->ended_total + handlers->running != 0) {
    state.add({{"  handlers"},
               {std::to_string(handlers->running) + " running, " + std::to_string(handlers->failures_total) +
                " of " + std::to_string(handlers->ended_total) + " failed, " +
                std::to_string(handlers->dropped_total) + " updates dropped"}});
  }
  if (const auto& cut_off = node.cut_off; cut_off)
    state.add({{"  cut off", Style::bad}, {printable(cut_off->line)}});
  if (const auto& zones = node.zones; zones && zones->known != 0) {
    state.add({{"  zones", zones->cut_off != 0 ? Style::bad : Style::plain},
               {std::to_string(zones->known) + ", " + std::to_string(zones->cut_off) + " cut off" +
                (zones->gateway != 0 ? "; this node is a gateway" : "")}});
  }
  if (const auto& address = node.address; address && address->unseen != 0)
    state.add({{"  not seen", Style::bad}, {printable(address->line)}});
  if (const auto& keys = node.keys; keys && keys->differ != 0)
    state.add({{"  keys", Style::bad}, {printable(keys->trouble)}});
  if (node.defunct) {
    state.add({{"  defunct", Style::bad}, {"yes: this node hit an internal error; restart the agent"}});
  }
  print_group(terminal, "state", state);
}

// Warnings about links, names and members.
void show_warnings(const api::NodeFigures& node, Terminal& terminal) {
  const auto warn_of = [&](std::string_view title, const auto& entries, const auto& text_of) {
    if (entries.empty()) return;
    Table table({});
    for (const auto& entry : entries) table.add({{"  " + text_of(entry), Style::warn}});
    print_group(terminal, title, table);
  };
  warn_of("far behind", node.catch_ups, [](const auto& catch_up) { return printable(catch_up.line); });
  warn_of("links with problems", node.links,
          [](const auto& link) { return printable(link.line) + " since " + printable(link.since.value_or("")); });
  warn_of("name conflicts", node.conflicts, [](const auto& conflict) {
    return printable(conflict.member) + ": known at " + printable(conflict.claims.known) + ", claimed by " +
           printable(conflict.claims.claimed);
  });
}

// Prints what was dropped or failed, or all counters.
void show_counters(const api::Info& info, bool all, Terminal& terminal) {
  const auto is_loss = [](std::string_view name) {
    return name.substr(0, 8) == "dropped_" || name.contains("failures");
  };
  Table counters({});
  bool any = false;
  for (const auto* group : {&info.counters, &info.sockets}) {  // all counters of sockets count losses
    for (const auto& [name, count] : *group) {
      const bool loss = is_loss(name) || group == &info.sockets;
      if (!all && (count == 0 || !loss)) continue;
      any = true;
      counters.add({{"  " + printable(name)},
                    {std::to_string(count), loss && count != 0 ? Style::warn : Style::plain},
                    {help_of_counter(name), Style::dim}});
    }
  }
  if (!any) counters.add({{"  none", Style::good}});
  print_group(terminal, all ? "counters" : "dropped or failed", counters);
}

int run_info(const ApiClient& client, const InfoOptions& options, Terminal& terminal) {
  if (options.settings_in_force) return show_settings(client, options, terminal);
  const auto answer = client.call(api::kGetInfo);
  if (!answer || options.json) return error_or_json(terminal, "info", answer);
  const auto& node = answer->node;
  show_agent(*answer, terminal);
  show_members(answer->members, terminal);
  show_state(*answer, terminal);
  if (options.all && node.heartbeat) show_watched(node.heartbeat->watched, terminal);
  show_refused(*answer, terminal);
  show_warnings(node, terminal);
  show_counters(*answer, options.all, terminal);
  return kDone;
}

}  // namespace

Command info_command() { return {"info", "Show an agent's health, queues and losses", &declare_info, &run_info}; }

}  // namespace hearsay::cli
