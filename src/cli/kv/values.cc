// `hearsay kv history`, `hearsay kv siblings`: former values of keys, and concurrent ones.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "agent/text.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/kv/copy.h"
#include "cli/options.h"
#include "http/json.h"
#include "http/message.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct KvValuesOptions : ClientOptions {
  std::string key;
  std::string version;
  std::string prefix;
  std::string since;
};

// The field with the time when this value was written, or when it expired.
const char* time_field(const json::value& past) { return at(past, "ended").is_string() ? "ended" : "written"; }

Cell past_value(const json::value& past) {
  if (at(past, "ended").is_string()) return {"(its time was over)", Style::dim};
  if (at(past, "deleted").is_bool()) return {"(deleted)", Style::dim};
  if (value_of(past).empty()) return {"(empty)", Style::dim};
  return {short_value(past)};
}

// Prints only the value of this version, unchanged.
int print_version(const std::string& command, const KvValuesOptions& options, const json::array& values,
                  Terminal& terminal) {
  bool deleted = false;
  for (const auto& one : values) {
    if (text_at(one, "version") != options.version || at(one, "ended").is_string()) continue;
    if (!at(one, "deleted").is_bool()) {
      print_value(terminal, value_of(one));
      return kDone;
    }
    deleted = true;
  }
  if (deleted) {
    return report(
        terminal, command,
        {Errc::not_found, "that version deleted " + options.key, "name another one, or use `hearsay kv delete`"});
  }
  return report(terminal, command,
                {Errc::not_found, "no version " + options.version + " of " + options.key + " is known here",
                 "`hearsay " + command + " " + options.key + "` lists them; other members may know more (--http)"});
}

int print_values(const std::string& command, const KvValuesOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, command, client.error());
  const std::string path = command == "kv history" ? "/v1/kv-history/" : "/v1/kv-siblings/";
  const auto answer = client->call("GET", path + http::percent_encode(options.key));
  if (!answer) return report(terminal, command, answer.error());
  const json::array& values = list_at(*answer, "values");
  if (!options.version.empty()) return print_version(command, options, values, terminal);
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  Table table({"Written (UTC)", "Writer", "Value", "Version"});
  for (const auto& one : values)
    table.add({{second_of(one, time_field(one))},
               {printable(text_at(one, "writer"))},
               past_value(one),
               {printable(text_at(one, "version"))}});
  terminal.out(table.render(terminal));
  return kDone;
}

// Prints recent changes of all keys, the latest first.
int print_changes(const KvValuesOptions& options, Terminal& terminal) {
  const std::string ago = options.since.empty() ? "24h" : options.since;
  if (!agent::parse_duration(ago))
    return wrong_usage(terminal, "kv history", "\"" + ago + "\" is not a duration",
                       "write for example --since 12h");
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "kv history", client.error());
  const std::string target = "/v1/kv-history?since=" + http::percent_encode(ago) +
                             "&prefix=" + http::percent_encode(options.prefix) + "&after=";
  std::string since;
  json::array keys;
  for (std::optional<std::string> after = ""; after;) {
    const auto answer = client->call("GET", target + http::percent_encode(*after));
    if (!answer) return report(terminal, "kv history", answer.error());
    if (since.empty()) since = text_at(*answer, "since");
    for (const auto& key : list_at(*answer, "keys")) keys.push_back(key);
    after = at(*answer, "after").is_string() ? std::optional(text_at(*answer, "after")) : std::nullopt;
  }
  if (options.json) {
    terminal.out(http::pretty(json::object{{"since", since}, {"keys", std::move(keys)}}) + "\n");
    return kDone;
  }
  std::multimap<std::string, std::vector<Cell>, std::greater<>> changes;
  for (const auto& key : keys) {
    const json::array& values = list_at(key, "values");
    for (std::size_t i = 0; i < values.size(); ++i) {
      const std::string when = text_at(values[i], time_field(values[i]));
      if (when < since) continue;
      changes.emplace(when, std::vector<Cell>{{second_of(values[i], time_field(values[i]))},
                                              {printable(text_at(values[i], "writer"))},
                                              {printable(text_at(key, "key"))},
                                              past_value(values[i]),
                                              i + 1 < values.size() ? past_value(values[i + 1]) : Cell{""}});
    }
  }
  if (changes.empty()) {
    terminal.out("nothing has changed within " + ago + "\n");
    return kDone;
  }
  Table table({"Written (UTC)", "Writer", "Key", "Value", "Before"});
  for (auto& [when, row] : changes) table.add(std::move(row));
  terminal.out(table.render(terminal));
  return kDone;
}

void declare_kv_history(CLI::App& app, KvValuesOptions& options) {
  add_client_options(app, options);
  app.add_option("KEY", options.key, "such as app/limit; without it, all keys that changed recently")
      ->type_name("");
  app.add_option("--version", options.version, "of a key: print the value that it had then, and nothing else")
      ->type_name("VERSION");
  app.add_option("--since", options.since, "of all keys: how far back (default: 24h)")->type_name("TIME");
  app.add_option("--prefix", options.prefix, "of all keys: only those with this prefix: app/")->type_name("PREFIX");
  app.footer(
      "To restore a value: hearsay kv history KEY --version VERSION | hearsay kv put KEY\n"
      "An agent remembers what it has seen; others may know more.");
}
int run_kv_history(const KvValuesOptions& options, Terminal& terminal) {
  if (!options.key.empty() && !(options.since + options.prefix).empty()) {
    return wrong_usage(terminal, "kv history", "--since and --prefix are for all keys, and there is one",
                       "leave them out, or the key");
  }
  if (options.key.empty() && !options.version.empty())
    return wrong_usage(terminal, "kv history", "there is a version and no key", "name the key that had it");
  return options.key.empty() ? print_changes(options, terminal) : print_values("kv history", options, terminal);
}

// Prints all keys with several values.
int list_siblings(const KvValuesOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "kv siblings", client.error());
  json::array found;
  const auto done = each_entry(*client, "", false, [&](const json::value& entry) {
    if (number_at(entry, "siblings") > 0) found.push_back(entry);
  });
  if (!done) return report(terminal, "kv siblings", done.error());
  if (options.json) {
    terminal.out(http::pretty(json::object{{"entries", std::move(found)}}) + "\n");
    return kDone;
  }
  for (const auto& entry : found) {
    terminal.out(printable(text_at(entry, "key")) + ": " + std::to_string(number_at(entry, "siblings") + 1) +
                 " values\n");
  }
  if (found.empty()) terminal.out("no key has more than one value\n");
  return kDone;
}

void declare_kv_siblings(CLI::App& app, KvValuesOptions& options) {
  add_client_options(app, options);
  app.add_option("KEY", options.key, "such as notes/today; without it, all keys with several values")
      ->type_name("");
  app.add_option("--version", options.version, "print this value, and nothing else")->type_name("VERSION");
}
int run_kv_siblings(const KvValuesOptions& options, Terminal& terminal) {
  return options.key.empty() ? list_siblings(options, terminal) : print_values("kv siblings", options, terminal);
}

}  // namespace

Command kv_history_command() {
  return {"kv history", "Show a key's earlier values, and who changed it", &declare_kv_history, &run_kv_history};
}
Command kv_siblings_command() {
  return {"kv siblings", "Show conflicting values that were written concurrently", &declare_kv_siblings,
          &run_kv_siblings};
}

}  // namespace hearsay::cli
