// `hearsay state`: shows and changes published values.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <iostream>
#include <iterator>

#include "base/duration_text.h"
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
  std::string member;
  std::string key;
  bool has_key = false;
  std::string value;
  std::vector<std::string> words;  // the keys to delete, or the pairs to publish
  std::optional<std::string> ttl;
  std::optional<std::uint64_t> if_version;
  WaitingOptions waiting;
};

void add_state_write_options(CLI::App& app, StateOptions& options) {
  add_client_options(app, options);
  app.add_option("--ttl", options.ttl, "the keys are deleted after this time unless written again")
      ->type_name("TIME");
  count_from(app.add_option("--if-version", options.if_version,
                            "only if the keys have this version; 0: if they are not there"),
             0, "N");
  add_waiting_options(app, options.waiting, "until this many members are known to hold it: 95%, all, or 7");
}

// Released versions ignored the options of a write here, so scripts may pass them.
void add_state_read_options(CLI::App& app, StateOptions& options) {
  add_state_write_options(app, options);
  hide_options(app, {"--ttl", "--if-version", "--wait", "--timeout"});
}

void warn_of_write_options(const StateOptions& options, Terminal& terminal) {
  if (options.ttl) terminal.err("warning: --ttl has no effect on a read\n");
  if (options.if_version) terminal.err("warning: --if-version has no effect on a read\n");
  if (options.waiting.wait) terminal.err("warning: --wait has no effect on a read\n");
}

void declare_state_get(CLI::App& app, StateOptions& options) {
  add_state_read_options(app, options);
  app.add_option("MEMBER", options.member, "whose values to show")->required()->type_name("");
  // Released versions report an empty key as missing, not as wrong usage.
  app.add_option("KEY", options.key, "print only the value of this key; \"\" is never found")
      ->type_name("")
      ->each([&options](const std::string&) { options.has_key = true; });
}

void declare_state_watch(CLI::App& app, StateOptions& options) {
  add_state_read_options(app, options);
  app.add_option("MEMBER", options.member, "only the changes of this member")->type_name("");
}

void declare_state_set(CLI::App& app, StateOptions& options) {
  add_state_write_options(app, options);
  app.add_option("KEY", options.key, "such as load")->required()->type_name("");
  app.add_option("VALUE", options.value, "any text; - reads it from standard input")->required()->type_name("");
}

void declare_state_publish(CLI::App& app, StateOptions& options) {
  add_state_write_options(app, options);
  add_words(app, "PAIR", options.words, "KEY=VALUE; more may follow")->required();
}

void declare_state_delete(CLI::App& app, StateOptions& options) {
  add_state_write_options(app, options);
  hide_options(app, {"--ttl"});
  add_words(app, "KEY", options.words, "such as load; more may follow")->required();
}

int run_state_get(const ApiClient& client, const StateOptions& options, Terminal& terminal) {
  warn_of_write_options(options, terminal);
  const auto answer = client.call(api::kGetState, {options.member});
  if (!answer) return report(terminal, "state", answer.error());
  const auto& keys = answer->keys;
  if (options.has_key) {
    const auto item = keys.find(options.key);
    if (item == keys.end()) {
      const char* denial = was_incomplete() ? " is not known to have the key \"" : " has no key \"";
      return report(terminal, "state",
                    {Errc::not_found, options.member + denial + options.key + "\"",
                     "`hearsay state get " + options.member + "` lists its keys"});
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
    const auto ttl = base::parse_duration(*options.ttl);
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
int run_state_watch(const ApiClient&, const StateOptions& options, Terminal& terminal) {
  warn_of_write_options(options, terminal);
  const auto show = [&](const std::string& text) {
    const auto notice = api::parse<api::StateNotice>(text);
    if (notice.kind != "state" || (!options.member.empty() && options.member != notice.member)) return;
    if (options.json) return terminal.out(text + "\n");
    for (const auto& [key, value] : notice.values) {
      terminal.out(printable(notice.member + "  " + key) +
                   (value ? "=" + printable(*value) : terminal.paint(Style::dim, "  deleted, or large")) + "\n");
    }
  };
  return follow(options, 0, show, terminal);
}

int publish_values(const ApiClient& client, const StateOptions& options, Terminal& terminal, const Tags& values) {
  for (const auto& [key, value] : values) {
    if (const auto error = fault_of_value(key, value)) return report(terminal, "state", *error);
  }
  return write(client, options, terminal, {.set = values});
}

int run_state_set(const ApiClient& client, const StateOptions& options, Terminal& terminal) {
  std::string value = options.value;
  if (value == "-") value.assign(std::istreambuf_iterator<char>(std::cin), {});
  return publish_values(client, options, terminal, {{http::clean_text(options.key), http::clean_text(value)}});
}

int run_state_publish(const ApiClient& client, const StateOptions& options, Terminal& terminal) {
  const auto values = pairs_of(options.words, "load=0.7");
  if (!values) return wrong_usage(terminal, "state", values.error());
  for (const std::string& pair : options.words) {
    if (const std::string doubt(settings::doubt_about_pair(pair)); !doubt.empty())
      terminal.err("warning: an argument " + doubt + "; give each KEY=VALUE as an argument of its own\n");
  }
  return publish_values(client, options, terminal, *values);
}

int run_state_delete(const ApiClient& client, const StateOptions& options, Terminal& terminal) {
  if (options.ttl) terminal.err("warning: --ttl has no effect on a deletion; the keys are deleted now\n");
  return write(client, options, terminal, {.delete_ = options.words});
}

}  // namespace

Command state_get_command() {
  return {"state get", "Show the values that a member publishes", &declare_state_get, &run_state_get};
}

Command state_set_command() {
  return {"state set", "Publish one value about this member", &declare_state_set, &run_state_set};
}

Command state_publish_command() {
  return {"state publish", "Publish several values about this member at once", &declare_state_publish,
          &run_state_publish};
}

Command state_delete_command() {
  return {"state delete", "Delete values that this member publishes", &declare_state_delete, &run_state_delete};
}

Command state_watch_command() {
  return {"state watch", "Show each change of published values, until Ctrl-C", &declare_state_watch,
          &run_state_watch};
}

}  // namespace hearsay::cli
