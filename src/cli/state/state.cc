// `hearsay state`: shows and changes published values.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <iostream>
#include <iterator>

#include "agent/text.h"
#include "cli/client/api_client.h"
#include "cli/client/follow.h"
#include "cli/client/incomplete.h"
#include "cli/client/waiting.h"
#include "cli/command.h"
#include "cli/options.h"
#include "hearsay/state_values.h"
#include "http/json.h"
#include "http/message.h"
#include "settings/types.h"

namespace hearsay::cli {
namespace {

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

int get(const ApiClient& client, const StateOptions& options, Terminal& terminal) {
  if (options.first.empty() || !options.more.empty())
    return wrong_usage(terminal, "state", "whose state?", "write: hearsay state get NODE [KEY]");
  const auto answer = client.call(api::kGetState, {options.first[0]});
  if (!answer) return report(terminal, "state", answer.error());
  const auto& keys = answer->keys;
  if (options.first.size() == 2) {
    const auto item = keys.find(options.first[1]);
    if (item == keys.end()) {
      const char* denial = was_incomplete() ? " is not known to have the key \"" : " has no key \"";
      return report(terminal, "state",
                    {Errc::not_found, options.first[0] + denial + options.first[1] + "\"",
                     "`hearsay state get " + options.first[0] + "` lists its keys"});
    }
    terminal.out(options.json ? http::pretty(api::to_json(item->second)) + "\n"
                              : printable(item->second.value) + "\n");
    return kDone;
  }
  if (options.json) return print_json(terminal, answer->json);
  for (const auto& [key, item] : keys) terminal.out(printable(key + "=" + item.value) + "\n");
  return kDone;
}

int write(const ApiClient& client, const StateOptions& options, Terminal& terminal, api::StateChange body) {
  if (options.ttl) {
    const auto ttl = agent::parse_duration(*options.ttl);
    if (!ttl || *ttl < std::chrono::milliseconds(1))
      return wrong_usage(terminal, "state", "\"" + *options.ttl + "\" is not a time to live",
                         "write for example --ttl 30s");
    body.ttl_ms = std::chrono::duration_cast<std::chrono::milliseconds>(*ttl).count();
  }
  if (options.if_version) {
    for (const auto& [key, value] : body.set) body.if_version[key] = *options.if_version;
    for (const std::string& key : body.delete_) body.if_version[key] = *options.if_version;
  }
  const auto patience = put_waiting(body.waiting, options.waiting);
  if (!patience) return wrong_usage(terminal, "state", patience.error());
  const auto answer = client.call(api::kChangeState, body, *patience);
  if (!answer) return report(terminal, "state", answer.error());
  if (options.json) {
    print_json(terminal, answer->json);
  } else {
    terminal.out("version " + std::to_string(answer->version) + "\n");
    print_waiting(terminal, answer->wait,
                  {"held by ", "not known to hold it: ", " more cannot hold it: they run no hearsay"});
  }
  return report_waiting(terminal, "state", answer->wait, options.waiting, options);
}

// Prints a node's published values, one key per line.
int watch(const StateOptions& options, Terminal& terminal) {
  const auto show = [&](const std::string& text) {
    const auto notice = api::parse<api::StateNotice>(text);
    if (notice.kind != "state" || (!options.first.empty() && options.first[0] != notice.member)) return;
    if (options.json) return terminal.out(text + "\n");
    for (const auto& [key, value] : notice.values) {
      terminal.out(printable(notice.member + "  " + key) +
                   (value ? "=" + printable(*value) : terminal.paint(Style::dim, "  deleted, or large")) + "\n");
    }
  };
  return follow(options, 0, show, terminal);
}

int run_state(const ApiClient& client, const StateOptions& options, Terminal& terminal) {
  if (options.action == "watch") {
    if (options.first.size() > 1)
      return wrong_usage(terminal, "state", "one node at most", "write: hearsay state watch [NODE]");
    return watch(options, terminal);
  }
  std::vector<std::string> all = options.first;
  all.insert(all.end(), options.more.begin(), options.more.end());
  if (options.action == "get") return get(client, options, terminal);
  if (options.action == "delete") {
    if (all.empty()) return wrong_usage(terminal, "state", "which key?", "write: hearsay state delete KEY...");
    return write(client, options, terminal, {.delete_ = all});
  }
  Tags set;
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
    if (const auto fault = fault_of_value(key, value)) return report(terminal, "state", *fault);
  }
  return write(client, options, terminal, {.set = set});
}

}  // namespace

Command state_command() {
  return {"state", "Show or change what nodes say about themselves", &declare_state, &run_state};
}

}  // namespace hearsay::cli
