// `hearsay info`: an agent's health, queues and losses, or its settings in force.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/value.hpp>

#include "agent/config/settings.h"
#include "agent/text.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "hearsay/counters.h"
#include "hearsay/socket_counters.h"
#include "http/json.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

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

std::string yes_no(const json::value& value) { return value.is_bool() && value.get_bool() ? "yes" : "no"; }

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

// Keeps only this setting, or those of this table.
void pick(json::value& answer, std::string_view key) {
  if (key.empty() || !at(answer, "settings").is_array()) return;
  json::array picked;
  for (const auto& setting : at(answer, "settings").get_array()) {
    const std::string name = text_at(setting, "key");
    if (name == key || name.starts_with(std::string(key) + ".")) picked.push_back(setting);
  }
  answer = json::object{{"settings", std::move(picked)}};
}

// Prints the settings in force, and where each value comes from.
int show_settings(const ApiClient& client, const InfoOptions& options, Terminal& terminal) {
  const settings::Description* known = agent::find_setting(options.key);
  if (known != nullptr && !options.json) explain(*known, terminal);
  auto answer = client.call("GET", "/v1/settings");
  if (!answer) return report(terminal, "info", answer.error());
  pick(*answer, options.key);
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  if (list_at(*answer, "settings").empty()) {
    return report(
        terminal, "info",
        {Errc::not_found, "there is no setting \"" + options.key + "\"", agent::suggest_setting(options.key)});
  }
  Table table({"Key", "Value", "From", "Reload"});
  if (at(*answer, "settings").is_array()) {
    for (const auto& setting : at(*answer, "settings").get_array()) {
      const std::string where = text_at(setting, "where");
      const std::string source = text_at(setting, "source");
      const std::string from = where.empty() ? source : source == "environment" ? source + ", " + where : where;
      table.add({{printable(text_at(setting, "key"))},
                 {or_dash(text_at(setting, "value"))},
                 {printable(from), from == "default" ? Style::dim : Style::plain},
                 {yes_no(at(setting, "reload"))}});
    }
  }
  terminal.out(table.render(terminal));
  return kDone;
}

// Nodes that were not admitted, and why.
void show_refused(const json::value& info, Terminal& terminal) {
  const auto& refused = at(info, "refused");
  if (!refused.is_array() || refused.get_array().empty()) return;
  Table table({});
  for (const auto& one : refused.get_array()) {
    table.add({{"  " + printable(text_at(one, "name")), Style::warn},
               {printable(text_at(one, "addr"))},
               {age_text(at(one, "last_age_ms")) + " ago"},
               {std::to_string(number_at(one, "count")) + "x"},
               {printable(text_at(one, "reason"))}});
  }
  print_group(terminal, "not admitted lately", table);
}

// With one decimal.
std::string phi_text(const json::value& phi) {
  const double value = phi.is_number() ? std::clamp(phi.to_number<double>(), 0.0, 1e6) : 0;
  const auto tenths = static_cast<long long>(value * 10);
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10);
}

// The heartbeat protocol's figures about the members that are closest to a suspicion.
void show_watched(const json::value& watched, Terminal& terminal) {
  if (!watched.is_array() || watched.get_array().empty()) return;
  Table table({"  member", "phi", "last heard", "mean", "deviation", "suspect at", "failed at"});
  for (const auto& one : watched.get_array()) {
    const auto time = [&](std::string_view key) {
      return agent::duration_text(std::chrono::milliseconds(number_at(one, key)));
    };
    const bool learned = number_at(one, "mean_ms") > 0;
    table.add({{"  " + printable(text_at(one, "member"))},
               {phi_text(at(one, "phi"))},
               {time("silent_for_ms") + " ago"},
               {learned ? time("mean_ms") : "-"},
               {learned ? time("deviation_ms") : "-"},
               {time("suspect_at_ms")},
               {time("failed_at_ms")}});
  }
  print_group(terminal, "members closest to a suspicion", table);
}

void show_agent(const json::value& info, Terminal& terminal) {
  const auto& self = at(info, "self");
  const auto& agent = at(info, "agent");
  Table about({});
  about.add({{"  name"}, {printable(text_at(self, "name"))}});
  about.add({{"  status"}, {text_at(self, "status"), style_of(text_at(self, "status"))}});
  if (const auto zone = text_at(self, "zone"); !zone.empty()) about.add({{"  zone"}, {printable(zone)}});
  about.add({{"  version"}, {text_at(agent, "version")}});
  about.add({{"  started"}, {text_at(agent, "started")}});
  about.add({{"  gossip"}, {text_at(agent, "gossip_addr")}});
  about.add({{"  advertised"}, {text_at(agent, "advertise_addr")}});
  about.add({{"  HTTP"}, {or_dash(text_at(agent, "http_addr"))}});
  if (const auto https = text_at(agent, "https_addr"); !https.empty()) about.add({{"  HTTPS"}, {https}});
  if (!text_at(agent, "http_socket").empty())
    about.add({{"  HTTP socket"}, {printable(text_at(agent, "http_socket"))}});
  std::string keys;
  for (const auto& key : list_at(at(at(info, "node"), "keys"), "held")) {
    if (key.is_string()) keys += (keys.empty() ? ", key " : ", ") + printable(std::string(key.get_string()));
  }
  about.add({{"  encrypted"}, {yes_no(at(agent, "encrypted")) + keys}});
  about.add({{"  label"}, {or_dash(text_at(agent, "label"))}});
  about.add({{"  family"}, {text_at(at(info, "node"), "family")}});
  about.add({{"  profile"}, {text_at(agent, "profile")}});
  about.add({{"  data"},
             {text_at(agent, "data_dir").empty() ? "nothing is kept" : printable(text_at(agent, "data_dir"))}});
  about.add({{"  tags"}, {or_dash(tags_text(at(self, "tags")))}});
  print_group(terminal, "agent", about);
}

void show_members(const json::value& counts, Terminal& terminal) {
  Table members({});
  if (counts.is_object()) {
    for (const auto& entry : counts.get_object()) {
      const std::string status(entry.key().data(), entry.key().size());
      const std::int64_t count = number_at(counts, status);
      members.add({{"  " + status, count == 0 ? Style::plain : style_of(status)}, {std::to_string(count)}});
    }
  }
  print_group(terminal, "members", members);
}

void show_state(const json::value& info, Terminal& terminal) {
  const auto& self = at(info, "self");
  const auto& node = at(info, "node");
  const auto& http = at(info, "http");
  const std::int64_t health = number_at(node, "local_health");
  Table state({});
  state.add({{"  local health"},
             {health == 0 ? "0 (healthy)" : std::to_string(health) + " (this node is slow or cut off itself)",
              health == 0 ? Style::good : Style::warn}});
  if (const auto& beat = at(node, "heartbeat"); beat.is_object()) {
    state.add({{"  heartbeat"}, {std::to_string(number_at(beat, "heartbeat"))}});
    state.add({{"  news is at most"},
               {agent::duration_text(std::chrono::milliseconds(number_at(beat, "age_of_news_ms"))) + " old"}});
    state.add(
        {{"  highest phi"},
         {phi_text(at(beat, "highest_phi")) + " of " + or_dash(printable(text_at(beat, "highest_phi_member")))}});
  }
  state.add({{"  incarnation"}, {std::to_string(number_at(self, "incarnation"))}});
  state.add({{"  Lamport time"}, {std::to_string(number_at(node, "lamport"))}});
  state.add({{"  suspicions running"}, {std::to_string(number_at(node, "suspicions_running"))}});
  state.add({{"  rumors queued"},
             {std::to_string(number_at(node, "rumors_queued")) + " (" +
              std::to_string(number_at(node, "rumor_bytes_queued")) + " bytes)"}});
  state.add({{"  pings for others"}, {std::to_string(number_at(node, "relays_pending"))}});
  state.add({{"  intents kept"}, {std::to_string(number_at(node, "intents_kept"))}});
  state.add({{"  gossip streams open"}, {std::to_string(number_at(node, "streams_open"))}});
  state.add({{"  watches"}, {std::to_string(number_at(node, "lifelines")) + " members"}});
  state.add({{"  is watched by"}, {std::to_string(number_at(node, "watchers"))}});
  state.add({{"  HTTP connections"}, {std::to_string(number_at(http, "connections_open"))}});
  state.add({{"  monitors"}, {std::to_string(number_at(http, "streams_open"))}});
  if (const auto& handlers = at(node, "handlers");
      number_at(handlers, "ended_total") + number_at(handlers, "running") != 0) {
    const auto count = [&](std::string_view key) { return std::to_string(number_at(handlers, key)); };
    state.add({{"  handlers"},
               {count("running") + " running, " + count("failures_total") + " of " + count("ended_total") +
                " failed, " + count("dropped_total") + " updates dropped"}});
  }
  if (const auto& cut_off = at(node, "cut_off"); cut_off.is_object())
    state.add({{"  cut off", Style::bad}, {printable(text_at(cut_off, "line"))}});
  if (const auto& zones = at(node, "zones"); number_at(zones, "known") != 0) {
    state.add({{"  zones", number_at(zones, "cut_off") != 0 ? Style::bad : Style::plain},
               {std::to_string(number_at(zones, "known")) + ", " + std::to_string(number_at(zones, "cut_off")) +
                " cut off" + (number_at(zones, "gateway") != 0 ? "; this node is a gateway" : "")}});
  }
  if (const auto& address = at(node, "address"); number_at(address, "unseen") != 0)
    state.add({{"  not seen", Style::bad}, {printable(text_at(address, "line"))}});
  if (const auto& keys = at(node, "keys"); number_at(keys, "differ") != 0)
    state.add({{"  keys", Style::bad}, {printable(text_at(keys, "trouble"))}});
  if (at(node, "defunct").is_bool() && at(node, "defunct").get_bool()) {
    state.add({{"  defunct", Style::bad}, {"yes: this node hit an internal error; restart the agent"}});
  }
  print_group(terminal, "state", state);
}

// Links, names and members in trouble.
void show_trouble(const json::value& node, Terminal& terminal) {
  const auto warn_of = [&](std::string_view title, std::string_view key, const auto& text_of) {
    if (!at(node, key).is_array() || at(node, key).get_array().empty()) return;
    Table table({});
    for (const auto& entry : at(node, key).get_array()) table.add({{"  " + text_of(entry), Style::warn}});
    print_group(terminal, title, table);
  };
  warn_of("far behind", "catch_ups",
          [](const json::value& catch_up) { return printable(text_at(catch_up, "line")); });
  warn_of("links in trouble", "links", [](const json::value& link) {
    return printable(text_at(link, "line")) + " since " + printable(text_at(link, "since"));
  });
  warn_of("name conflicts", "conflicts", [](const json::value& conflict) {
    return printable(text_at(conflict, "member")) + ": known at " + printable(text_at(conflict, "known")) +
           ", claimed by " + printable(text_at(conflict, "claimed"));
  });
}

// Prints what was dropped or failed, or all counters.
void show_counters(const json::value& info, bool all, Terminal& terminal) {
  const auto is_loss = [](std::string_view name) {
    return name.substr(0, 8) == "dropped_" || name.find("failures") != std::string_view::npos;
  };
  Table counters({});
  bool any = false;
  for (const char* group : {"counters", "sockets"}) {  // all counters of sockets count losses
    if (!at(info, group).is_object()) continue;
    for (const auto& entry : at(info, group).get_object()) {
      const std::string name(entry.key().data(), entry.key().size());
      const std::int64_t count = number_at(at(info, group), name);
      const bool loss = is_loss(name) || std::string_view(group) == "sockets";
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

int run_info(const InfoOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "info", client.error());
  if (options.settings_in_force) return show_settings(*client, options, terminal);
  const auto answer = client->call("GET", "/v1/info");
  if (!answer) return report(terminal, "info", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  const auto& node = at(*answer, "node");
  show_agent(*answer, terminal);
  show_members(at(*answer, "members"), terminal);
  show_state(*answer, terminal);
  if (options.all) show_watched(at(at(node, "heartbeat"), "watched"), terminal);
  show_refused(*answer, terminal);
  show_trouble(node, terminal);
  show_counters(*answer, options.all, terminal);
  return kDone;
}

}  // namespace

Command info_command() { return {"info", "Show an agent's health, queues and losses", &declare_info, &run_info}; }

}  // namespace hearsay::cli
