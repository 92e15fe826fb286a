// `hearsay keys`: lists and changes the keys of the whole cluster. Keys are shown by their fingerprints.
//
// The agent does the work (ManageKeys, RotateKeys). This file reads or makes the key, and prints the answers.
#include <sys/random.h>
#include <unistd.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <iostream>

#include "base/base64.h"
#include "base/listed.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "hearsay/keys.h"
#include "http/json.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct KeysOptions : ClientOptions {
  std::string action;
  std::string key;
  std::string key_file;
  bool show_keys = false;
  bool force = false;
};

void declare_keys(CLI::App& app, KeysOptions& options) {
  add_client_options(app, options);
  app.add_option("ACTION", options.action,
                 "list, install, use, remove; or rotate: a new key in place of all others")
      ->required()
      ->check(CLI::IsMember({"list", "install", "use", "remove", "rotate"}))
      ->type_name("");
  app.add_option(
         "KEY", options.key,
         "in base64, or the fingerprint of one that a member has; - reads it from standard input, so that it "
         "does not show in `ps`. rotate makes one if none is given")
      ->type_name("");
  app.add_option(
         "--key-file", options.key_file,
         "read the key from this file, as `hearsay keygen` prints it; rotate makes the file if it is not there")
      ->type_name("FILE");
  app.add_flag("--show-keys", options.show_keys, "rotate: print the new key at the end");
  app.add_flag("--force", options.force, "continue without members that are down or do not answer, and name them");
}

// A command may wait for members that restart, and asks each member three times for a check and for a change.
constexpr std::chrono::seconds kKeyRoundMax{300};
constexpr std::chrono::seconds kRotationMax{1800};

// ---- the key ----

std::string trimmed(const std::string& text) {
  constexpr const char* kSpace = " \t\r\n";
  const auto begin = text.find_first_not_of(kSpace);
  return begin == std::string::npos ? "" : text.substr(begin, text.find_last_not_of(kSpace) + 1 - begin);
}

Result<std::string> new_key() {
  Bytes key(32);
  if (::getrandom(key.data(), key.size(), 0) != static_cast<ssize_t>(key.size()))
    return fail(Errc::io, "the system has no random numbers", "try again");
  return base::to_base64(key);
}

// The given key in base64, or its fingerprint. For rotate, a new key if none is given or the file does not exist.
Result<std::string> read_key(const KeysOptions& options) {
  std::string text = options.key;
  if (text == "-") std::getline(std::cin, text);
  if (!options.key_file.empty()) {
    if (options.action == "rotate" && ::access(options.key_file.c_str(), F_OK) != 0) {
      const auto key = new_key();
      if (!key) return key;
      if (auto kept = disk::replace_file(options.key_file, *key + "\n", "--key-file"); !kept)
        return Failure(kept.error());
      return key;
    }
    auto read = disk::read_text_file(options.key_file);
    if (!read) return read;
    text = *std::move(read);
  } else if (text.empty()) {
    return new_key();
  }
  text = trimmed(text);
  const auto key = base::from_base64(text);
  if (is_key_fingerprint(text) || (key && (key->size() == 16 || key->size() == 24 || key->size() == 32)))
    return text;
  return fail(
      Errc::invalid_argument, "this is not a valid key",  // it may be a secret
      "a key is 16, 24 or 32 bytes in base64, as `hearsay keygen` prints it; or name one that a member has by "
      "its fingerprint from `hearsay keys list`");
}

std::string name_of_key(const std::string& text) {
  if (is_key_fingerprint(text)) return text;
  const auto key = base::from_base64(text);
  return key && !key->empty() ? key_fingerprint(*key) : "-";
}

// ---- the agent's answers ----

Result<json::value> list_keys(const ApiClient& client) { return client.call("GET", "/v1/keys", {}, kKeyRoundMax); }

Result<json::value> change_keys(const ApiClient& client, const std::string& action, const std::string& key,
                                bool force) {
  return client.call("POST", "/v1/keys", json::serialize(json::object{{action, key}, {"force", force}}),
                     action == "rotate" ? kRotationMax : kKeyRoundMax);
}

std::optional<Error> error_in(const json::value& answer) {
  const auto& error = at(answer, "error");
  if (!error.is_object()) return std::nullopt;
  return Error{Errc::refused, text_at(error, "cause"), text_at(error, "cure")};
}

std::string of_all(std::int64_t part, std::int64_t all) {
  return std::to_string(part) + " of " + std::to_string(all);
}

std::string done_text(const std::string& action, const json::value& answer) {
  const char* verb = action == "install" ? "installed on " : action == "use" ? "used by " : "removed from ";
  return verb + of_all(number_at(answer, "done"), number_at(answer, "asked")) + " members\n";
}

std::vector<std::string> names_in(const json::array& names) {
  std::vector<std::string> all;
  for (const auto& name : names) {
    if (name.is_string()) all.push_back(printable({name.get_string().data(), name.get_string().size()}));
  }
  return all;
}

// The members that failed, did not answer, or sent a message.
void print_members(Terminal& terminal, const json::value& answer) {
  Table table({});
  bool any = false;
  for (const auto& member : list_at(answer, "members")) {
    const std::string result = text_at(member, "result");
    const std::string message = text_at(member, "message");
    if (result == "done" && message.empty()) continue;
    any = true;
    const Style style = result == "done" ? Style::plain : result == "failed" ? Style::bad : Style::warn;
    table.add({{"  " + printable(text_at(member, "name"))}, {printable(result), style}, {printable(message)}});
  }
  if (any) terminal.out(table.render(terminal));
}

void print_keys(Terminal& terminal, const json::value& answer) {
  const std::int64_t asked = number_at(answer, "asked");
  Table table({"KEY", "HELD BY", "ENCRYPTS FOR", "LACKED BY", "IN BASE64"});
  std::vector<const json::value*> keys;
  for (const auto& key : list_at(answer, "keys")) keys.push_back(&key);
  std::ranges::stable_sort(keys, std::greater(), [](const auto* key) { return number_at(*key, "encrypts_for"); });
  for (const auto* key : keys) {
    const std::int64_t held = number_at(*key, "held_by");
    const auto lacking = names_in(list_at(*key, "lacking"));
    std::string holders = of_all(held, asked);
    if (!lacking.empty()) holders += ": " + base::listed(names_in(list_at(*key, "holders")));
    std::vector<Cell> row{{name_of_key(text_at(*key, "key"))},
                          {std::move(holders), held == asked ? Style::plain : Style::warn},
                          {of_all(number_at(*key, "encrypts_for"), asked)},
                          {or_dash(base::listed(lacking)), lacking.empty() ? Style::plain : Style::warn},
                          {printable(text_at(*key, "key"))}};
    table.add(std::move(row));
  }
  terminal.out(table.render(terminal));
  if (keys.size() < 2) return;
  terminal.out(
      "a rotation is unfinished: `hearsay keys rotate FINGERPRINT` keeps that key and removes the others\n");
}

// ---- members that are down ----

// How a member gets the new key, judging by the settings of the agent that was asked.
std::string way_to_the_keys(const ApiClient& client) {
  const auto answer = client.call("GET", "/v1/settings");
  std::string file;
  if (answer) {
    for (const auto& setting : list_at(*answer, "settings")) {
      if (text_at(setting, "key") == "keyring_file") file = text_at(setting, "value");
    }
  }
  std::erase(file, '"');
  if (file.empty()) return "write the key into `encrypt` of its settings (`hearsay keys list` prints it)";
  return "copy " + printable(file) +
         " of this agent's machine to the same place there (if it runs already, then `hearsay reload` there); a "
         "member without a keyring file needs the key in `encrypt`, and a restart";
}

// "n3 (failed)" for each member that is down.
std::vector<std::string> absent_in(const json::value& answer) {
  std::vector<std::string> names;
  for (const auto& member : list_at(answer, "absent"))
    names.push_back(printable(text_at(member, "name")) + " (" + printable(text_at(member, "status")) + ")");
  return names;
}

// Names members that do not have the key.
void print_absent(Terminal& terminal, const ApiClient& client, const std::vector<std::string>& names,
                  const std::string& key) {
  if (names.empty()) return;
  terminal.out("not there: " + listed(names) + "\n  " +
               (names.size() == 1 ? "If it comes back, it needs" : "Those that come back need") + " the key " +
               key + ". Before " + (names.size() == 1 ? "it starts" : "they start") + ", " +
               way_to_the_keys(client) + ".\n");
}

// ---- rotate ----

void print_rotation(Terminal& terminal, const ApiClient& client, const json::value& answer,
                    const std::string& key) {
  for (const auto& step : list_at(answer, "steps")) {
    terminal.out(printable(text_at(step, "fingerprint")) + " " + done_text(text_at(step, "action"), step));
    print_members(terminal, step);
  }
  if (error_in(answer)) return;
  terminal.out("done: " + key + " is the only key" +
               (list_at(answer, "steps").empty() ? "; it was so before, and nothing changed\n" : "\n"));
  std::vector<std::string> names = absent_in(answer);
  for (const auto& member : list_at(answer, "left_out")) {
    const std::string name = printable(text_at(member, "name")) + " (";
    if (std::ranges::none_of(names, [&](const std::string& one) { return one.starts_with(name); }))
      names.push_back(name + printable(text_at(member, "reason")) + ")");
  }
  print_absent(terminal, client, names, key);
}

int rotate(const KeysOptions& options, const ApiClient& client, Terminal& terminal) {
  const auto before = list_keys(client);
  if (!before) return report(terminal, "keys", before.error());
  if (at(*before, "rotation_unfinished").is_null()) {
    return report(
        terminal, "keys rotate",
        {Errc::wrong_state, "this agent runs hearsay 0.3 or older, which leaves the steps to its own command",
         "ask an agent of this version, use the `hearsay` program of that agent, or run `hearsay keys "
         "install`, `use` and `remove`"});
  }
  const auto key = read_key(options);
  if (!key) return report(terminal, "keys", key.error());
  const std::string name = name_of_key(*key);
  if (!options.json) {
    terminal.out("changing to key " + name + "\n");
    // Named now, because the agent may end before it answers.
    if (const auto down = absent_in(*before); !down.empty()) terminal.out("down: " + listed(down) + "\n");
    print_members(terminal, *before);
    if (::isatty(STDERR_FILENO) != 0)
      terminal.err("the agent waits up to 60 s for members that return, and continues if you end this command\n");
  }
  const auto asked = change_keys(client, "rotate", *key, options.force);
  json::value answer = json::object{{"action", "rotate"},
                                    {"fingerprint", name},
                                    {"steps", json::array()},
                                    {"absent", list_at(*before, "absent")}};
  if (asked && asked->is_object()) answer = *asked;
  auto error = asked ? error_in(answer) : asked.error();
  if (error) {
    if (asked) error->cause += "; the rotation is unfinished";
    // Without a key, the same command would make another one.
    error->cure = error->cure.substr(0, error->cure.find(", then give the same command again"));
    if (asked || error->code != Errc::not_found) {
      error->cure +=
          std::string(error->cure.empty() ? "" : "; ") +
          (asked ? "then `hearsay keys rotate " + name + "` finishes it" : "then run the same command again");
    }
  }
  const bool shows_key = options.show_keys && !is_key_fingerprint(*key);
  if (options.json) {
    json::object& out = answer.get_object();
    if (shows_key) out["key"] = *key;
    out["error"] =
        error ? json::value(json::object{{"cause", error->cause}, {"cure", error->cure}}) : json::value();
    terminal.out(http::pretty(out) + "\n");
    return error ? kFailed : kDone;
  }
  if (asked) print_rotation(terminal, client, answer, name);
  if (shows_key) terminal.out(*key + "\n");
  return error ? report(terminal, "keys rotate", *error) : kDone;
}

int run_keys(const KeysOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "keys", client.error());
  const std::string& action = options.action;
  const bool list = action == "list";
  const bool given = !options.key.empty() || !options.key_file.empty();
  if (list && given) return wrong_usage(terminal, "keys", "list takes no key", "leave it out");
  if (!options.key.empty() && !options.key_file.empty())
    return wrong_usage(terminal, "keys", "there is a key, and --key-file", "give one of the two");
  if (action == "rotate") return rotate(options, *client, terminal);
  if (!list && !given)
    return wrong_usage(terminal, "keys", action + " needs a key", "name it, or - to read it from standard input");

  const auto key = list ? std::string() : read_key(options);
  if (!key) return report(terminal, "keys", key.error());
  const auto answer = list ? list_keys(*client) : change_keys(*client, action, *key, options.force);
  if (!answer) return report(terminal, "keys", answer.error());
  const auto error = error_in(*answer);
  if (options.json) {
    terminal.out(http::pretty(*answer) + "\n");
    return error ? kFailed : kDone;
  }
  if (list) {
    print_keys(terminal, *answer);
  } else {
    terminal.out(done_text(action, *answer));
  }
  print_members(terminal, *answer);
  if (const auto down = absent_in(*answer); action == "install" || action == "use") {
    print_absent(terminal, *client, down, name_of_key(*key));
  } else if (!down.empty()) {
    terminal.out("not there: " + listed(down) + "\n");
  }
  return error ? report(terminal, "keys", *error) : kDone;
}

}  // namespace

Command keys_command() {
  return {"keys", "List or change the keys of the whole cluster", &declare_keys, &run_keys};
}

}  // namespace hearsay::cli
