// `hearsay kv`: the shared configuration.
#include <CLI/CLI.hpp>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <boost/json/value_from.hpp>
#include <filesystem>
#include <iostream>
#include <iterator>

#include "agent/api/kv_views.h"
#include "agent/text.h"
#include "cli/client/api_client.h"
#include "cli/client/follow.h"
#include "cli/client/waiting.h"
#include "cli/command.h"
#include "cli/kv/copy.h"
#include "cli/options.h"
#include "hearsay/kv.h"
#include "http/json.h"
#include "http/message.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct KvOptions : ClientOptions {
  std::string key;
  std::string prefix;
  std::optional<std::string> value;
  std::vector<std::string> keys;
  std::string file;
  std::string dir;
  std::optional<std::string> below;
  bool dry_run = false;
  std::optional<std::string> ttl;
  std::optional<std::string> if_version;
  std::vector<std::string> replaces;
  WaitingOptions waiting;
  std::string timeout = "2s";
  bool only_keys = false;
};

void add_key(CLI::App& app, KvOptions& options, bool required = true) {
  app.add_option("KEY", options.key, "such as app/limit")->required(required)->type_name("");
}
void add_prefix(CLI::App& app, KvOptions& options) {
  app.add_option("PREFIX", options.prefix, "only keys with this prefix: app/")->type_name("");
}
void add_write_options(CLI::App& app, KvOptions& options) {
  app.add_option("--if-version", options.if_version, "only if it has this version here; \"\": if it is not there")
      ->type_name("VERSION");
  repeatable(
      app.add_option("--replaces", options.replaces,
                     "of a key that keeps siblings: a value to replace; repeatable (default: all that are here)"),
      "VERSION");
  add_waiting_options(app, options.waiting, "until this many members are known to have it: 95%, all, or 7");
}

std::string key_target(const std::string& key) { return "/v1/kv/" + http::percent_encode(key); }

// ---- get ----

void declare_kv_get(CLI::App& app, KvOptions& options) {
  add_client_options(app, options);
  add_key(app, options);
}

int run_kv_get(const KvOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "kv get", client.error());
  if (options.json) {
    const auto found = client->call("GET", "/v1/kv?most=1&prefix=" + http::percent_encode(options.key));
    if (!found) return report(terminal, "kv get", found.error());
    const auto& entries = list_at(*found, "entries");
    if (!entries.empty() && text_at(entries.front(), "key") == options.key) {
      terminal.out(http::pretty(entries.front()) + "\n");
      return kDone;
    }
  }
  const auto answer = client->fetch({"GET", key_target(options.key), {}});
  if (!answer) return report(terminal, "kv get", answer.error());
  print_value(terminal, answer->body);
  for (const auto& [name, value] : answer->fields) {
    if (name != "hearsay-siblings") continue;
    terminal.err(
        "note: " +
        counted(agent::to_number<std::int64_t>(value).value_or(0), "other value stands", "other values stand") +
        " beside this one; `hearsay kv siblings " + printable(options.key) + "` shows all\n");
  }
  return kDone;
}

// ---- put, delete ----

void declare_kv_put(CLI::App& app, KvOptions& options) {
  add_client_options(app, options);
  add_key(app, options);
  app.add_option("VALUE", options.value, "any text; @FILE: what it holds; - or none: standard input is read")
      ->type_name("");
  app.add_option("--file", options.file, "what this file holds")->type_name("FILE");
  app.add_option("--dir", options.dir, "all files in this directory, as keys below KEY, in one write")
      ->type_name("DIR");
  app.add_option("--ttl", options.ttl, "it is deleted after this time unless written again")->type_name("TIME");
  add_write_options(app, options);
}

// Sends the changes as one write. Errors: those of the agent.
Result<json::value> send(const ApiClient& client, const KvOptions& options, json::array changes) {
  if (options.if_version) {
    for (auto& change : changes) change.get_object()["if_version"] = http::clean_text(*options.if_version);
  }
  for (auto& change : changes) {
    if (!options.replaces.empty()) change.get_object()["replaces"] = json::value_from(options.replaces);
  }
  json::object body{{"changes", std::move(changes)}};
  const auto patience = put_waiting(body, options.waiting);
  if (!patience) return Failure(patience.error());
  return client.call("POST", "/v1/kv", json::serialize(body), *patience);
}

// `done`: text for people, in addition to the version.
int print_written(const std::string& command, const KvOptions& options, const json::value& answer,
                  const std::string& done, Terminal& terminal) {
  if (options.json) {
    terminal.out(http::pretty(answer) + "\n");
  } else {
    terminal.out(done + "version " + printable(text_at(answer, "version")) + "\n");
    print_waiting(terminal, answer,
                  {"held by ", "not known to have it: ", " more cannot have it: they run no hearsay, or 0.1"});
  }
  return report_waiting(terminal, command, answer);
}

int write(const std::string& command, const KvOptions& options, json::array changes, const std::string& done,
          Terminal& terminal) {
  json::object ignored;
  if (const auto patience = put_waiting(ignored, options.waiting); !patience)
    return wrong_usage(terminal, command, patience.error().cause, patience.error().cure);
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, command, client.error());
  const auto answer = send(*client, options, std::move(changes));
  if (!answer) return report(terminal, command, answer.error());
  return print_written(command, options, *answer, done, terminal);
}

// Makes a key below `prefix` of each file below the directory. Follows links. Skips names that begin with "..",
// which belong to `kv sync`.
Result<json::array> changes_of_dir(const std::string& dir, const std::string& prefix) {
  namespace fs = std::filesystem;
  json::array changes;
  std::error_code error;
  fs::recursive_directory_iterator at(dir, fs::directory_options::follow_directory_symlink, error);
  for (; !error && at != fs::recursive_directory_iterator(); at.increment(error)) {
    const std::string path = at->path().string();
    if (at->path().filename().string().starts_with("..")) {
      at.disable_recursion_pending();
      continue;
    }
    if (!at->is_regular_file(error)) continue;
    const auto value = disk::read_file(path);
    if (!value) return Failure(value.error());
    json::object change{{"key", http::clean_text(prefix + path.substr(dir.size()))}};
    agent::put_value(*value, change);
    changes.push_back(std::move(change));
    if (changes.size() <= kKvChangesMax) continue;
    return fail(Errc::too_large,
                dir + " has more than " + std::to_string(kKvChangesMax) + " files, too many for one write",
                "put its directories one by one");
  }
  if (error)
    return fail(Errc::io, "cannot read " + dir + ": " + error.message(), "check the path, and who may read it");
  if (changes.empty()) return fail(Errc::not_found, "there is no file in " + dir, "is it the right directory?");
  return changes;
}

int put_dir(const KvOptions& options, Terminal& terminal) {
  if (options.value || !options.file.empty())
    return wrong_usage(terminal, "kv put", "there is a directory and a value", "give one of the two");
  const auto with_slash = [](const std::string& path) { return path.ends_with('/') ? path : path + "/"; };
  auto changes = changes_of_dir(with_slash(options.dir), with_slash(options.key));
  if (!changes) return report(terminal, "kv put", changes.error());
  const std::string done =
      counted(static_cast<std::int64_t>(changes->size()), "key is written", "keys are written");
  return write("kv put", options, *std::move(changes), done + ", ", terminal);
}

int run_kv_put(const KvOptions& options, Terminal& terminal) {
  if (!options.dir.empty()) return put_dir(options, terminal);
  std::string value = options.value.value_or("-");
  std::string file = options.file;
  if (!file.empty() && options.value)
    return wrong_usage(terminal, "kv put", "there is a value and a file", "give one of the two");
  // "@FILE", as in Consul. But some values begin with "@", too.
  if (value.starts_with('@') && value.size() > 1) {
    std::error_code ignored;
    if (std::filesystem::exists(value.substr(1), ignored)) {
      file = value.substr(1);
      terminal.err("note: the value is read from the file " + printable(file) + "; to store the text " +
                   printable(value) + ", send it to standard input\n");
    } else {
      terminal.err("note: there is no file " + printable(value.substr(1)) + ", so the value is the text " +
                   printable(value) + "\n");
    }
  }
  if (!file.empty()) {
    auto read = disk::read_file(file);
    if (!read) return report(terminal, "kv put", read.error());
    value = *std::move(read);
  } else if (value == "-") {
    value.assign(std::istreambuf_iterator<char>(std::cin), {});
    if (value.empty()) {  // usually the command before the pipe has failed
      return wrong_usage(terminal, "kv put", "nothing came on standard input",
                         "an empty value is written with `hearsay kv put " + options.key + " \"\"`");
    }
  }
  json::object change{{"key", http::clean_text(options.key)}};
  agent::put_value(value, change);
  if (options.ttl) {
    const auto ttl = agent::parse_duration(*options.ttl);
    if (!ttl || *ttl < std::chrono::seconds(1)) {
      return wrong_usage(terminal, "kv put", "\"" + *options.ttl + "\" is not a valid time to live",
                         "write for example --ttl 1h, at least 1s");
    }
    change["ttl_ms"] = *ttl / std::chrono::milliseconds(1);
  }
  return write("kv put", options, {std::move(change)}, "", terminal);
}

void declare_kv_delete(CLI::App& app, KvOptions& options) {
  add_client_options(app, options);
  add_write_options(app, options);
  add_words(app, "KEY", options.keys, "such as app/limit, and more of them: all are deleted or none");
  app.add_option("--prefix", options.below, "all keys with this prefix: app/")->type_name("PREFIX");
  app.add_flag("--dry-run", options.dry_run, "only say which keys would be deleted");
}

// Uses as few writes as possible.
int delete_below(const KvOptions& options, Terminal& terminal) {
  if (options.below->empty()) {  // usually a shell variable that is not set
    return wrong_usage(terminal, "kv delete", "the prefix is empty, and all keys would be deleted",
                       "name those that shall go: --prefix app/");
  }
  if (!options.keys.empty() || options.if_version || !options.replaces.empty()) {
    return wrong_usage(terminal, "kv delete", "--prefix cannot be combined with keys or versions",
                       "give one of the two");
  }
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "kv delete", client.error());
  std::vector<std::string> keys;
  const auto listed = each_entry(*client, *options.below, false,
                                 [&](const json::value& entry) { keys.push_back(text_at(entry, "key")); });
  if (!listed) return report(terminal, "kv delete", listed.error());
  if (options.dry_run || keys.empty()) {
    if (options.json) {
      terminal.out(http::pretty(json::object{{"keys", json::value_from(keys)}}) + "\n");
      return kDone;
    }
    for (const auto& key : keys) terminal.out(printable(key) + "\n");
    terminal.out(counted(static_cast<std::int64_t>(keys.size()), "key", "keys") +
                 (keys.empty() ? " begin with " + printable(*options.below) : " would be deleted") + "\n");
    return kDone;
  }
  json::value last;
  for (std::size_t next = 0; next < keys.size();) {
    json::array changes;
    for (; next < keys.size() && changes.size() < kKvChangesMax; ++next)
      changes.push_back(json::object{{"key", keys[next]}, {"delete", true}});
    const std::size_t before = next - changes.size();
    auto answer = send(*client, options, std::move(changes));
    if (!answer) {
      Error error = answer.error();
      error.cause += "; " + std::to_string(before) + " of " + std::to_string(keys.size()) + " keys are deleted";
      return report(terminal, "kv delete", error);
    }
    last = *std::move(answer);
  }
  const std::string done = counted(static_cast<std::int64_t>(keys.size()), "key is deleted", "keys are deleted");
  return print_written("kv delete", options, last, done + ", ", terminal);
}

int run_kv_delete(const KvOptions& options, Terminal& terminal) {
  if (options.below) return delete_below(options, terminal);
  if (options.keys.empty())
    return wrong_usage(terminal, "kv delete", "no key is named", "`hearsay kv delete KEY`, or --prefix app/");
  json::array changes;
  for (const auto& key : options.keys) {
    if (options.dry_run) terminal.out(printable(key) + "\n");
    changes.push_back(json::object{{"key", http::clean_text(key)}, {"delete", true}});
  }
  return options.dry_run ? kDone : write("kv delete", options, std::move(changes), "", terminal);
}

// ---- list ----

void declare_kv_list(CLI::App& app, KvOptions& options) {
  add_client_options(app, options);
  add_prefix(app, options);
  app.add_flag("--keys", options.only_keys, "only the keys, each on a line");
}

int run_kv_list(const KvOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "kv list", client.error());
  json::array all;
  const auto listed = each_entry(*client, options.prefix, !options.only_keys,
                                 [&](const json::value& entry) { all.push_back(entry); });
  if (!listed) return report(terminal, "kv list", listed.error());
  if (options.json) {
    terminal.out(http::pretty(json::object{{"entries", std::move(all)}}) + "\n");
    return kDone;
  }
  Table table({"Key", "Value", "Written (UTC)", "Writer"});
  for (const auto& entry : all) {
    const std::string key = printable(text_at(entry, "key"));
    if (options.only_keys) {
      terminal.out(key + "\n");
    } else {
      table.add({{key}, {short_value(entry)}, {second_of(entry)}, {printable(text_at(entry, "writer"))}});
    }
  }
  if (!options.only_keys) terminal.out(table.render(terminal));
  return kDone;
}

// ---- watch ----

void declare_kv_watch(CLI::App& app, KvOptions& options) {
  add_client_options(app, options);
  add_prefix(app, options);
}

int run_kv_watch(const KvOptions& options, Terminal& terminal) {
  KvCopy copy;
  const auto show = [&](const json::value& change) {
    if (options.json) return terminal.out(json::serialize(change) + "\n");
    const std::string key = printable(text_at(change, "key"));
    std::string line = at(change, "deleted").is_bool() ? key + terminal.paint(Style::dim, "  deleted")
                                                       : key + " = " + short_value(change);
    if (const auto skipped = number_at(change, "skipped"); skipped > 0)
      line += terminal.paint(Style::dim, "  (" + std::to_string(skipped) + " changes before it went by unseen)");
    terminal.out(line + "\n");
  };
  const auto target = [&](bool) {
    copy.begin();
    return watch_target(options.prefix);
  };
  return follow(options,
                {"kv watch", target,
                 [&](const http::Client::Event& event) {
                   copy.take(event, show);
                   return true;
                 },
                 ""},
                terminal);
}

// ---- status, repair ----

void declare_kv_status(CLI::App& app, KvOptions& options) {
  add_client_options(app, options);
  add_key(app, options, false);
  app.add_option("--timeout", options.timeout, "how long to wait for answers (default: 2s)")->type_name("TIME");
  app.footer("Exit status: 0 all members have it, 1 failed, 2 wrong usage, 3 some are not known to.");
}

// Members that may not have it: "; missing: n4, n9".
std::string missing_text(const json::value& holders) {
  std::vector<std::string> names;
  for (const auto& name : list_at(holders, "missing")) {
    if (name.is_string()) names.push_back(printable(std::string_view(name.get_string())));
  }
  if (names.empty()) return "";
  const auto& more = at(holders, "more");
  return "; missing: " + listed(names) + (more.is_bool() && more.get_bool() ? " and others" : "");
}

void print_store(Terminal& terminal, const json::value& answer) {
  Table table({});
  const auto row = [&](const char* name, std::string text, Style style = Style::plain) {
    table.add({{std::string("  ") + name}, {std::move(text), style}});
  };
  row("entries", std::to_string(number_at(answer, "entries")));
  row("bytes", std::to_string(number_at(answer, "bytes")));
  row("deleted keys", std::to_string(number_at(answer, "deleted")));
  const std::string fault = text_at(answer, "fault");
  const std::int64_t unsaved = number_at(answer, "unsaved");
  if (!fault.empty()) {
    row("disk", printable(fault), Style::bad);
  } else if (unsaved > 0) {
    row("disk", counted(unsaved, "entry is", "entries are") + " on the way");
  }
  const auto clock = agent::to_number<std::int64_t>(text_at(answer, "clock_ms")).value_or(0);
  if (clock != 0) {
    row("clock",
        agent::duration_text(std::chrono::milliseconds(std::abs(clock))) + (clock > 0 ? " ahead of" : " behind") +
            " most others': set it",
        Style::warn);
  }
  if (const auto progress = number_at(answer, "progress"); progress > 0 && progress < 100)
    row("taking in", std::to_string(progress) + " % of another member's entries", Style::warn);
  terminal.out(table.render(terminal));
}

int run_kv_status(const KvOptions& options, Terminal& terminal) {
  const auto timeout = agent::parse_duration(options.timeout);
  if (!timeout || *timeout < std::chrono::milliseconds(1) || *timeout > std::chrono::minutes(10)) {
    return wrong_usage(terminal, "kv status", "\"" + options.timeout + "\" is not a valid timeout",
                       "write for example --timeout 5s, at most 10m");
  }
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "kv status", client.error());
  std::string target = "/v1/kv-status?timeout=" + agent::duration_text(*timeout);
  if (!options.key.empty()) target += "&key=" + http::percent_encode(options.key);
  const auto answer =
      client->call("GET", target, {}, kPatience + std::chrono::duration_cast<std::chrono::milliseconds>(*timeout));
  if (!answer) return report(terminal, "kv status", answer.error());
  const auto& holders = at(*answer, "holders");
  const std::int64_t members = number_at(holders, "members");
  const std::int64_t held = number_at(holders, "held");
  const std::int64_t failed = number_at(*answer, "failed");
  const bool all = held >= members && members > 0 && failed == 0;
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
  } else if (members == 0) {
    const auto& error = at(holders, "error");
    return report(terminal, "kv status", {Errc::unreachable, text_at(error, "cause"), text_at(error, "cure")});
  } else {
    const std::string of_all = std::to_string(held) + " of " + std::to_string(members) + " members";
    const std::string line = !options.key.empty() ? "this version is at " + of_all
                             : members == 1       ? "this agent knows no other member to compare with"
                             : held >= members
                                 ? "all " + std::to_string(members) + " members have the same configuration"
                                 : of_all + " have the same configuration as this one";
    terminal.out(terminal.paint(all ? Style::good : Style::warn, line) + missing_text(holders) + "\n");
    if (failed > 0) {
      terminal.out(
          terminal.paint(Style::warn, counted(failed, "more has failed and is", "more have failed and are") +
                                          " not asked; `hearsay members` names " + (failed == 1 ? "it" : "them")) +
          "\n");
    }
    if (const auto others = number_at(holders, "others"); others > 0)
      terminal.out(std::to_string(others) + " more cannot have it: they run no hearsay, or 0.1\n");
    for (const json::value& refusal : list_at(*answer, "refused")) {
      terminal.out(terminal.paint(Style::bad, printable(text_at(refusal, "member")) +
                                                  " refuses the new version of " +
                                                  printable(text_at(refusal, "why"))) +
                   "\n");
    }
    if (options.key.empty()) {
      print_store(terminal, *answer);
    } else {
      terminal.out("written " + second_of(*answer) + " UTC by " + printable(text_at(*answer, "writer")) +
                   ", version " + printable(text_at(*answer, "version")) + "\n");
    }
  }
  return all ? kDone : kUnmet;
}

void declare_kv_repair(CLI::App& app, KvOptions& options) {
  add_client_options(app, options);
  app.add_option("PEER", options.key, "the member to compare with; without it, any")->type_name("");
}

int run_kv_repair(const KvOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "kv repair", client.error());
  const std::string body =
      options.key.empty() ? "" : json::serialize(json::object{{"peer", http::clean_text(options.key)}});
  const auto answer = client->call("POST", "/v1/kv-repair", body, kLong);
  if (!answer) return report(terminal, "kv repair", answer.error());
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return kDone;
  }
  const std::int64_t received = number_at(*answer, "received");
  const std::int64_t sent = number_at(*answer, "sent");
  const std::int64_t dropped = number_at(*answer, "dropped");
  const std::int64_t not_signed = number_at(*answer, "not_signed");
  const std::string peer = printable(text_at(*answer, "peer"));
  std::string text = "nothing differs from " + peer + "\n";
  const bool differs = at(*answer, "differs") == true;
  if (differs || received + sent + dropped + not_signed > 0) {
    text = "compared with " + peer + ": " + counted(received, "entry", "entries") + " came, " +
           counted(sent, "entry", "entries") + " went there, " + std::to_string(dropped) + " had been deleted\n";
  }
  if (not_signed > 0) {
    text += terminal.paint(Style::warn, counted(not_signed, "entry was", "entries were") +
                                            " not taken, because nobody in this agent's kv.signers has signed " +
                                            (not_signed == 1 ? "it" : "them")) +
            "; set the same kv.signers on all members, and sign values that were written before that\n";
  } else if (differs) {
    text += terminal.paint(Style::warn, "the two still differ") +
            "; repeat the command, and if that stays while nobody writes, compare kv.signers, kv.bytes_max and the "
            "clocks of both\n";
  }
  terminal.out(text + std::to_string(number_at(*answer, "bytes")) + " bytes, " +
               counted(number_at(*answer, "round_trips"), "round trip", "round trips") + ", " +
               std::to_string(number_at(*answer, "took_ms")) + " ms\n");
  return kDone;
}

}  // namespace

Command kv_get_command() { return {"kv get", "Print a value and nothing else", &declare_kv_get, &run_kv_get}; }
Command kv_put_command() { return {"kv put", "Write a key, for all members", &declare_kv_put, &run_kv_put}; }
Command kv_delete_command() {
  return {"kv delete", "Delete keys, for all members", &declare_kv_delete, &run_kv_delete};
}
Command kv_list_command() { return {"kv list", "List keys and values", &declare_kv_list, &run_kv_list}; }
Command kv_watch_command() {
  return {"kv watch", "Show the current entries, and each change, until Ctrl-C", &declare_kv_watch, &run_kv_watch};
}
Command kv_status_command() {
  return {"kv status", "Show whether all members have a key, or all keys", &declare_kv_status, &run_kv_status};
}
Command kv_repair_command() {
  return {"kv repair", "Compare with another member now, and repair any differences", &declare_kv_repair,
          &run_kv_repair};
}

}  // namespace hearsay::cli
