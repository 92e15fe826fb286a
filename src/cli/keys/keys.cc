// `hearsay keys`: lists and changes the cluster's encryption keys. Keys are shown by their fingerprints.
//
// The agent does the work (ManageKeys, RotateKeys). This file reads or makes the key, and prints the answers.
#include <sys/random.h>
#include <unistd.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/value.hpp>
#include <chrono>
#include <iostream>

#include "base/base64.h"
#include "base/listed.h"
#include "base/words.h"
#include "cli/client/api_client.h"
#include "cli/command.h"
#include "cli/options.h"
#include "hearsay/keys.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct KeysOptions : ClientOptions {
  std::string action;  // the subcommand's name
  std::string key;
  std::string key_file;
  bool show_keys = false;
  bool force = false;
};

// All subcommands accept these, because released versions did. Each hides those that have no effect on it.
void add_keys_options(CLI::App& app, KeysOptions& options) {
  options.action = app.get_name();
  add_client_options(app, options);
  app.add_option("--key-file", options.key_file, "read the key from this file, as `hearsay keygen` prints it")
      ->type_name("FILE");
  app.add_flag("--show-keys", options.show_keys, "print the new key at the end");
  app.add_flag("--force", options.force, "continue without members that are down or do not answer, and name them");
}

void declare_keys_list(CLI::App& app, KeysOptions& options) {
  add_keys_options(app, options);
  hide_options(app, {"--key-file", "--show-keys", "--force"});
}

void declare_keys_change(CLI::App& app, KeysOptions& options) {
  add_keys_options(app, options);
  hide_options(app, {"--show-keys"});
  app.add_option("KEY", options.key,
                 "in base64, or the fingerprint of one that a member has; - reads it from standard input, so that "
                 "it does not show in `ps`")
      ->type_name("");
}

void declare_keys_rotate(CLI::App& app, KeysOptions& options) {
  add_keys_options(app, options);
  app.get_option("--key-file")
      ->description("read the key from this file; if it does not exist, write a new key to it");
  app.add_option("KEY", options.key,
                 "in base64, or a fingerprint; - reads it from standard input (default: a new key)")
      ->type_name("");
}

// A command may wait for members that restart, and asks each member three times for a check and for a change.
constexpr std::chrono::seconds kKeyRoundMax{300};
constexpr std::chrono::seconds kRotationMax{1800};

// ---- the key ----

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
  text = std::string(base::trim(text));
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

Outcome<api::KeyList> list_keys(const ApiClient& client) { return client.call(api::kListKeys, {}, kKeyRoundMax); }

Outcome<api::KeysChanged> change_keys(const ApiClient& client, const std::string& action, const std::string& key,
                                      bool force) {
  api::KeyChange change{.force = force};
  (action == "rotate"    ? change.rotate
   : action == "install" ? change.install
   : action == "use"     ? change.use
                         : change.remove) = key;
  return client.call(api::kChangeKeys, change, change.rotate ? kRotationMax : kKeyRoundMax);
}

std::optional<Error> error_in(const std::optional<api::ErrorDetail>& error) {
  return error ? std::optional(Error{Errc::refused, error->cause, error->cure}) : std::nullopt;
}

std::string of_all(std::uint64_t part, std::uint64_t all) {
  return std::to_string(part) + " of " + std::to_string(all);
}

std::string done_text(const std::string& action, const api::KeyRound& answer) {
  const char* verb = action == "install" ? "installed on " : action == "use" ? "used by " : "removed from ";
  return verb + of_all(answer.done, answer.asked) + " members\n";
}

// The members that failed, did not answer, or sent a message.
void print_members(Terminal& terminal, const api::KeyRound& answer) {
  Table table({});
  bool any = false;
  for (const auto& member : answer.members) {
    const std::string& result = member.result;
    const std::string& message = member.message;
    if (result == "done" && message.empty()) continue;
    any = true;
    const Style style = result == "done" ? Style::plain : result == "failed" ? Style::bad : Style::warn;
    table.add({{"  " + printable(member.name)}, {printable(result), style}, {printable(message)}});
  }
  if (any) terminal.out(table.render(terminal));
}

void print_keys(Terminal& terminal, const api::KeyList& answer) {
  const auto asked = answer.round.asked;
  Table table({"KEY", "HELD BY", "ENCRYPTS FOR", "LACKED BY", "IN BASE64"});
  std::vector<const api::ClusterKey*> keys;
  for (const auto& key : answer.keys) keys.push_back(&key);
  std::ranges::stable_sort(keys, std::greater(), [](const auto* key) { return key->encrypts_for; });
  for (const auto* key : keys) {
    const auto held = key->held_by;
    const auto& lacking = key->lacking;
    std::string holders = of_all(held, asked);
    if (!lacking.empty()) holders += ": " + printable(base::listed(key->holders));
    std::vector<Cell> row{{name_of_key(key->key)},
                          {std::move(holders), held == asked ? Style::plain : Style::warn},
                          {of_all(key->encrypts_for, asked)},
                          {or_dash(base::listed(lacking)), lacking.empty() ? Style::plain : Style::warn},
                          {printable(key->key)}};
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
  const auto answer = client.call(api::kListSettings);
  std::string file;
  if (answer) {
    for (const auto& setting : answer->settings) {
      if (setting.key == "keyring_file") file = setting.value;
    }
  }
  std::erase(file, '"');
  if (file.empty()) return "write the key into `encrypt` of its settings (`hearsay keys list` prints it)";
  return "copy " + printable(file) +
         " of this agent's machine to the same place there (if it runs already, then `hearsay reload` there); a "
         "member without a keyring file needs the key in `encrypt`, and a restart";
}

// "n3 (failed)" for each member that is down.
std::vector<std::string> absent_in(const std::vector<api::AbsentMember>& absent) {
  std::vector<std::string> names;
  for (const auto& member : absent) names.push_back(printable(member.name) + " (" + printable(member.status) + ")");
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

void print_rotation(Terminal& terminal, const ApiClient& client, const api::KeysChanged& answer,
                    const std::string& key) {
  for (const auto& step : answer.rotation->steps) {
    terminal.out(printable(step.fingerprint) + " " + done_text(step.action, step.round));
    print_members(terminal, step.round);
  }
  if (answer.error) return;
  terminal.out("done: " + key + " is the only key" +
               (answer.rotation->steps.empty() ? "; it was so before, and nothing changed\n" : "\n"));
  std::vector<std::string> names = absent_in(answer.absent);
  for (const auto& member : answer.rotation->left_out) {
    const std::string name = printable(member.name) + " (";
    if (std::ranges::none_of(names, [&](const std::string& listed) { return listed.starts_with(name); }))
      names.push_back(name + printable(member.reason) + ")");
  }
  print_absent(terminal, client, names, key);
}

int rotate(const KeysOptions& options, const ApiClient& client, Terminal& terminal) {
  const auto before = list_keys(client);
  if (!before) return report(terminal, "keys", before.error());
  if (!before->rotation_unfinished.has_value()) {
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
    if (const auto down = absent_in(before->absent); !down.empty()) terminal.out("down: " + listed(down) + "\n");
    print_members(terminal, before->round);
    if (::isatty(STDERR_FILENO) != 0)
      terminal.err("the agent waits up to 60 s for members that return, and continues if you end this command\n");
  }
  const auto asked = change_keys(client, "rotate", *key, options.force);
  auto error = asked ? error_in(asked->error) : asked.error();
  if (error && asked) {
    error->cause += "; the rotation is unfinished";
    // Without a key, the same command would make another one.
    error->cure += std::string(error->cure.empty() ? "" : "; ") +
                   "to finish this rotation, name its key: `hearsay keys rotate " + name + "`";
  } else if (error && error->code != Errc::not_found) {
    error->cure += std::string(error->cure.empty() ? "" : "; ") + "then run the same command again";
  }
  const bool shows_key = options.show_keys && !is_key_fingerprint(*key);
  if (options.json) {
    const api::KeysChanged unanswered{
        .action = "rotate", .rotation = api::Rotation{name}, .absent = before->absent};
    json::object out = (asked && asked->rotation ? asked->json : api::to_json(unanswered)).get_object();
    if (shows_key) out["key"] = *key;
    out["error"] =
        error ? json::value(json::object{{"cause", error->cause}, {"cure", error->cure}}) : json::value();
    print_json(terminal, out);
    return error ? kFailed : kDone;
  }
  if (asked && asked->rotation) print_rotation(terminal, client, *asked, name);
  if (shows_key) terminal.out(*key + "\n");
  return error ? report(terminal, "keys rotate", *error) : kDone;
}

int run_keys_list(const ApiClient& client, const KeysOptions& options, Terminal& terminal) {
  if (!options.key_file.empty()) return wrong_usage(terminal, "keys", "list takes no key", "leave it out");
  const auto answer = list_keys(client);
  if (!answer || options.json)
    return error_or_json(terminal, "keys", answer) != kDone || answer->error ? kFailed : kDone;
  print_keys(terminal, *answer);
  print_members(terminal, answer->round);
  if (!answer->absent.empty()) terminal.out("not there: " + listed(absent_in(answer->absent)) + "\n");
  return answer->error ? report(terminal, "keys", *error_in(answer->error)) : kDone;
}

int run_keys_change(const ApiClient& client, const KeysOptions& options, Terminal& terminal) {
  const std::string& action = options.action;
  const bool given = !options.key.empty() || !options.key_file.empty();
  if (!options.key.empty() && !options.key_file.empty())
    return wrong_usage(terminal, "keys", "there is a key, and --key-file", "give one of the two");
  if (action == "rotate") return rotate(options, client, terminal);
  if (!given)
    return wrong_usage(terminal, "keys", action + " needs a key", "name it, or - to read it from standard input");

  const auto key = read_key(options);
  if (!key) return report(terminal, "keys", key.error());
  const auto answer = change_keys(client, action, *key, options.force);
  if (!answer) return report(terminal, "keys", answer.error());
  const auto error = error_in(answer->error);
  if (options.json) {
    print_json(terminal, answer->json);
    return error ? kFailed : kDone;
  }
  const api::KeyRound round = answer->round.value_or(api::KeyRound{});
  terminal.out(done_text(action, round));
  print_members(terminal, round);
  if (const auto down = absent_in(answer->absent); action == "install" || action == "use") {
    print_absent(terminal, client, down, name_of_key(*key));
  } else if (!down.empty()) {
    terminal.out("not there: " + listed(down) + "\n");
  }
  return error ? report(terminal, "keys", *error) : kDone;
}

}  // namespace

Command keys_list_command() {
  return {"keys list", "List the encryption keys, and which members have them", &declare_keys_list, &run_keys_list};
}

Command keys_rotate_command() {
  return {"keys rotate", "Replace all encryption keys with a new one, on all members", &declare_keys_rotate,
          &run_keys_change};
}

Command keys_install_command() {
  return {"keys install", "Give all members another key with which they can decrypt", &declare_keys_change,
          &run_keys_change};
}

Command keys_use_command() {
  return {"keys use", "Make all members encrypt with an installed key", &declare_keys_change, &run_keys_change};
}

Command keys_remove_command() {
  return {"keys remove", "Remove an encryption key from all members", &declare_keys_change, &run_keys_change};
}

}  // namespace hearsay::cli
