// `hearsay state`: shows and changes published values.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <iostream>
#include <iterator>

#include "agent/text.h"
#include "cli/client/api_client.h"
#include "cli/client/follow.h"
#include "cli/client/waiting.h"
#include "cli/command.h"
#include "cli/options.h"
#include "hearsay/state_values.h"
#include "http/json.h"
#include "http/message.h"
#include "settings/types.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct StateOptions : ClientOptions {
  std::string action;
  std::vector<std::string> first;  // the first two arguments after the action
  std::vector<std::string> more;   // the remaining ones
  std::optional<std::string> ttl;
  std::optional<std::uint64_t> if_version;
  WaitingOptions waiting;
};

void declare_state(CLI::App& app, StateOptions& options) {
  add_client_options(app, options);
  one_of(app.add_option("ACTION", options.action,
                        "get NODE [KEY]; set KEY VALUE; delete KEY...; publish KEY=VALUE...; watch [NODE]"),
         {"get", "set", "delete", "publish", "watch"})
      ->required()
      ->type_name("");
  // Added one by one, see add_words.
  const auto add_word = [&](const char* name, const char* help) {
    app.add_option_function<std::string>(
           name, [&options](const std::string& word) { options.first.push_back(word); }, help)
        ->type_name("");
  };
  add_word("WORD", "a node, a key, or KEY=VALUE");
  add_word("VALUE", "of set; - reads it from standard input");
  add_words(app, "MORE", options.more, "more keys, or more of KEY=VALUE");
  app.add_option("--ttl", options.ttl, "set, publish: the keys are deleted after this time unless written again")
      ->type_name("TIME");
  count_from(app.add_option("--if-version", options.if_version,
                            "set, delete, publish: only if the keys have this version; 0: if they are not there"),
             0, "N");
  add_waiting_options(app, options.waiting,
                      "set, delete, publish: until this many members are known to hold it: 95%, all, or 7");
}

std::string key_and_value(std::string_view key, const json::value& item) {
  return printable(std::string(key) + "=" + text_at(item, "value"));
}

int get(const ApiClient& client, const StateOptions& options, Terminal& terminal) {
  if (options.first.empty() || !options.more.empty())
    return wrong_usage(terminal, "state", "whose state?", "write: hearsay state get NODE [KEY]");
  const auto answer = client.call("GET", "/v1/state/" + http::percent_encode(options.first[0]));
  if (!answer) return report(terminal, "state", answer.error());
  const auto& keys = at(*answer, "keys");
  if (options.first.size() == 2) {
    const auto& item = at(keys, options.first[1]);
    if (!item.is_object()) {
      return report(terminal, "state",
                    {Errc::not_found, options.first[0] + " has no key \"" + options.first[1] + "\"",
                     "`hearsay state get " + options.first[0] + "` lists its keys"});
    }
    terminal.out(options.json ? http::pretty(item) + "\n" : printable(text_at(item, "value")) + "\n");
    return kDone;
  }
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  if (!keys.is_object()) return kDone;
  for (const auto& entry : keys.get_object()) {
    terminal.out(key_and_value({entry.key().data(), entry.key().size()}, entry.value()) + "\n");
  }
  return kDone;
}

int write(const ApiClient& client, const StateOptions& options, Terminal& terminal, json::object body) {
  if (options.ttl) {
    const auto ttl = agent::parse_duration(*options.ttl);
    if (!ttl || *ttl < std::chrono::milliseconds(1))
      return wrong_usage(terminal, "state", "\"" + *options.ttl + "\" is not a time to live",
                         "write for example --ttl 30s");
    body["ttl_ms"] = std::chrono::duration_cast<std::chrono::milliseconds>(*ttl).count();
  }
  if (options.if_version) {
    json::object versions;
    if (body.contains("set")) {
      for (const auto& entry : body["set"].get_object()) versions[entry.key()] = *options.if_version;
    } else {
      for (const auto& key : body["delete"].get_array()) versions[key.get_string()] = *options.if_version;
    }
    body["if_version"] = std::move(versions);
  }
  const auto patience = put_waiting(body, options.waiting);
  if (!patience) return wrong_usage(terminal, "state", patience.error().cause, patience.error().cure);
  const auto answer = client.call("PATCH", "/v1/state", json::serialize(body), *patience);
  if (!answer) return report(terminal, "state", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
  } else {
    terminal.out("version " + std::to_string(number_at(*answer, "version")) + "\n");
    print_waiting(terminal, *answer,
                  {"held by ", "not known to hold it: ", " more cannot hold it: they run no hearsay"});
  }
  return report_waiting(terminal, "state", *answer);
}

// Prints a node's published values, one key per line.
void print_state(const json::value& notice, const StateOptions& options, Terminal& terminal) {
  const std::string member = text_at(notice, "member");
  if (text_at(notice, "kind") != "state") return;
  if (!options.first.empty() && options.first[0] != member) return;
  if (options.json) return terminal.out(json::serialize(notice) + "\n");
  const auto& values = at(notice, "values");
  if (!values.is_object()) return;
  for (const auto& entry : values.get_object()) {
    const std::string key(entry.key().data(), entry.key().size());
    const bool shown = entry.value().is_string();
    terminal.out(printable(member) + "  " + printable(key + (shown ? "=" + text_at(values, key) : "")) +
                 (shown ? "\n" : terminal.paint(Style::dim, "  deleted, or large") + "\n"));
  }
}

int watch(const StateOptions& options, Terminal& terminal) {
  const auto show = [&](const std::string& text) {
    if (const auto notice = http::parse_json(text)) print_state(*notice, options, terminal);
  };
  return follow(options, 0, show, terminal);
}

int run_state(const StateOptions& options, Terminal& terminal) {
  if (options.action == "watch") {
    if (options.first.size() > 1)
      return wrong_usage(terminal, "state", "one node at most", "write: hearsay state watch [NODE]");
    return watch(options, terminal);
  }
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "state", client.error());
  std::vector<std::string> all = options.first;
  all.insert(all.end(), options.more.begin(), options.more.end());
  if (options.action == "get") return get(*client, options, terminal);
  if (options.action == "delete") {
    if (all.empty()) return wrong_usage(terminal, "state", "which key?", "write: hearsay state delete KEY...");
    json::array keys;
    for (const auto& key : all) keys.emplace_back(http::clean_text(key));
    return write(*client, options, terminal, {{"delete", std::move(keys)}});
  }
  json::object set;
  if (options.action == "set") {
    if (all.size() != 2)
      return wrong_usage(terminal, "state", "a key and a value are needed", "write: hearsay state set KEY VALUE");
    std::string value = all[1];
    if (value == "-") value.assign(std::istreambuf_iterator<char>(std::cin), {});
    set[http::clean_text(all[0])] = http::clean_text(value);
  } else {
    for (const auto& pair : all) {
      const std::size_t equals = pair.find('=');
      if (equals == std::string::npos || equals == 0)
        return wrong_usage(terminal, "state", "\"" + pair + "\" is not of the form KEY=VALUE",
                           "write for example load=0.7");
      if (const std::string doubt(settings::doubt_about_pair(pair)); !doubt.empty())
        terminal.err("warning: an argument " + doubt + "; give each KEY=VALUE as an argument of its own\n");
      set[http::clean_text(pair.substr(0, equals))] = http::clean_text(pair.substr(equals + 1));
    }
    if (set.empty())
      return wrong_usage(terminal, "state", "there is nothing to publish",
                         "write: hearsay state publish KEY=VALUE...");
  }
  for (const auto& [key, value] : set) {
    const auto fault =
        fault_of_value({key.data(), key.size()}, {value.get_string().data(), value.get_string().size()});
    if (fault) return report(terminal, "state", *fault);
  }
  return write(*client, options, terminal, {{"set", std::move(set)}});
}

}  // namespace

Command state_command() {
  return {"state", "Show or change what nodes say about themselves", &declare_state, &run_state};
}

}  // namespace hearsay::cli
