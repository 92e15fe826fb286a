// `hearsay kv history`, `hearsay kv siblings`: former values of keys, and concurrent ones.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/duration_text.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/kv/copy.h"
#include "cli/options.h"
#include "hearsay/rollouts.h"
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

// When this value was written, or when it expired.
const std::string& time_of(const api::KvPastValue& past) {
  return past.ended.empty() ? past.stamp.written : past.ended;
}

Cell past_writer(const api::KvPastValue& past) {
  return {printable(past.stamp.writer) + (past.proven ? " (proven)" : "")};
}

Cell past_value(const api::KvPastValue& past) {
  if (!past.ended.empty()) return {"(its time was over)", Style::dim};
  if (past.deleted) return {"(deleted)", Style::dim};
  if (value_of(past.content).empty()) return {"(empty)", Style::dim};
  return {short_value(past.content)};
}

// Prints only the value of this version, unchanged.
int print_version(const std::string& command, const KvValuesOptions& options,
                  const std::vector<api::KvPastValue>& values, Terminal& terminal) {
  bool deleted = false;
  for (const auto& value : values) {
    if (value.stamp.version != options.version || !value.ended.empty()) continue;
    if (!value.deleted) {
      print_value(terminal, value_of(value.content));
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

template <class Route>
int print_values(const ApiClient& client, const Route& route, const std::string& command,
                 const KvValuesOptions& options, Terminal& terminal) {
  const auto answer = client.call(route, {options.key});
  if (!answer) return report(terminal, command, answer.error());
  const auto values = api::from_json<api::KvHistory>(answer->json).values;  // siblings have these fields, too
  if (!options.version.empty()) return print_version(command, options, values, terminal);
  if (options.json) return print_json(terminal, answer->json);
  Table table({"Written (UTC)", "Writer", "Value", "Version"});
  for (const auto& value : values)
    table.add(
        {{second_of(time_of(value))}, past_writer(value), past_value(value), {printable(value.stamp.version)}});
  terminal.out(table.render(terminal));
  return kDone;
}

// Prints recent changes of all keys, the latest first.
int print_changes(const ApiClient& client, const KvValuesOptions& options, Terminal& terminal) {
  const std::string ago = options.since.empty() ? "24h" : options.since;
  if (!base::parse_duration(ago))
    return wrong_usage(terminal, "kv history", "\"" + ago + "\" is not a duration",
                       "write for example --since 12h");
  std::string since;
  std::vector<api::KvHistory> keys;
  for (std::optional<std::string> after = ""; after;) {
    const auto answer = client.call(api::kListKvHistory, {base::parse_duration(ago), options.prefix, *after});
    if (!answer) return report(terminal, "kv history", answer.error());
    if (since.empty()) since = answer->since;
    for (const auto& key : answer->keys) keys.push_back(key);
    after = answer->after;
  }
  if (options.json) return print_json(terminal, api::to_json(api::KvHistories{since, keys}));
  std::multimap<std::string, std::vector<Cell>, std::greater<>> changes;
  for (const auto& key : keys) {
    if (is_hidden_rollout_key(key.key, options.prefix)) continue;
    const std::vector<api::KvPastValue>& values = key.values;
    for (std::size_t i = 0; i < values.size(); ++i) {
      const std::string when = time_of(values[i]);
      if (when < since) continue;
      changes.emplace(when, std::vector<Cell>{{second_of(time_of(values[i]))},
                                              past_writer(values[i]),
                                              {printable(key.key)},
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
int run_kv_history(const ApiClient& client, const KvValuesOptions& options, Terminal& terminal) {
  if (!options.key.empty() && !(options.since + options.prefix).empty()) {
    return wrong_usage(terminal, "kv history", "--since and --prefix are for all keys, and there is one",
                       "leave them out, or the key");
  }
  if (options.key.empty() && !options.version.empty())
    return wrong_usage(terminal, "kv history", "there is a version and no key", "name the key that had it");
  return options.key.empty() ? print_changes(client, options, terminal)
                             : print_values(client, api::kGetKvHistory, "kv history", options, terminal);
}

// Prints all keys with several values.
int list_siblings(const ApiClient& client, const KvValuesOptions& options, Terminal& terminal) {
  std::vector<api::KvEntry> found;
  const auto done = each_entry(client, "", false, [&](const api::KvEntry& entry) {
    if (entry.siblings > 0) found.push_back(entry);
  });
  if (!done) return report(terminal, "kv siblings", done.error());
  if (options.json) return print_json(terminal, json::object{{"entries", api::to_json(found)}});
  for (const auto& entry : found) {
    terminal.out(printable(entry.key) + ": " + std::to_string(entry.siblings + 1) + " values\n");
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
int run_kv_siblings(const ApiClient& client, const KvValuesOptions& options, Terminal& terminal) {
  return options.key.empty() ? list_siblings(client, options, terminal)
                             : print_values(client, api::kGetKvSiblings, "kv siblings", options, terminal);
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
