// `hearsay keys`: lists and changes the keys of the whole cluster. Keys are shown by their fingerprints.
//
// rotate runs install, use and remove one after the other. After each step all members can still read each other,
// so a rotation may stop anywhere and be continued later.
#include <sys/random.h>
#include <unistd.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <iostream>
#include <set>

#include "base/base64.h"
#include "base/listed.h"
#include "cli/api_client.h"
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
  app.add_flag("--force", options.force, "even if some members cannot read the others afterwards");
}

// Each member may be asked three times, once before and once for the change itself.
constexpr std::chrono::seconds kKeyRoundMax{300};
// By then a member that restarts is back or has failed (crash.pause_max).
constexpr std::chrono::seconds kRestartMax{60};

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
      Errc::invalid_argument, "what is given is no key",  // it may be a secret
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
                     kKeyRoundMax);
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
         " of this agent's machine to the same place there (if it runs already, then `hearsay reload` there)";
}

// Names the members that are down and do not have the key. `holders` have installed it before they went down.
void print_absent(Terminal& terminal, const ApiClient& client, const json::value& answer, const std::string& key,
                  const std::set<std::string>& holders) {
  std::vector<std::string> names;
  for (const auto& member : list_at(answer, "absent")) {
    const std::string name = text_at(member, "name");
    if (!holders.contains(name))
      names.push_back(printable(name) + " (" + printable(text_at(member, "status")) + ")");
  }
  if (names.empty()) return;
  terminal.out("not there: " + base::listed(names) + "\n  " +
               (names.size() == 1 ? "If it comes back, it needs" : "Those that come back need") + " the key " +
               key + ". Before " + (names.size() == 1 ? "it starts" : "they start") + ", " +
               way_to_the_keys(client) + ".\n");
}

// ---- rotate ----

class Rotation {
 public:
  Rotation(const KeysOptions& options, const ApiClient& client, Terminal& terminal)
      : options_(options), client_(client), terminal_(terminal) {}

  int run() {
    // If a member cannot be asked now, stop before there is one more key in the cluster.
    auto now = list_keys(client_);
    if (!now) return report(terminal_, "keys", now.error());
    now = waited_for(*std::move(now), [&] { return list_keys(client_); });
    if (!now) return report(terminal_, "keys", now.error());
    if (auto error = error_in(*now)) {
      if (!options_.json) print_members(terminal_, *now);
      return stopped(*std::move(error), "nothing has changed");
    }
    auto given = read_key(options_);
    if (!given) return report(terminal_, "keys", given.error());
    key_ = *std::move(given);
    name_ = name_of_key(key_);
    say("changing to key " + name_ + "\n");

    if (!step("install", key_)) return end("all encrypt with the old key as before");
    if (!step("use", key_)) return end("all can read both keys");
    now = list_keys(client_);
    if (!now) return report(terminal_, "keys", now.error());
    for (const auto& key : list_at(*now, "keys")) {
      const std::string old = name_of_key(text_at(key, "key"));
      if (old != name_ && !step("remove", text_at(key, "key")))
        return end("all encrypt with the new key, and can read the old one");
    }
    return end("");
  }

 private:
  void say(const std::string& text) {
    if (!options_.json) terminal_.out(text);
  }

  // Repeats a request as long as nobody is missing but members that restart.
  template <class Ask>
  Result<json::value> waited_for(json::value answer, Ask ask) {
    const auto end = std::chrono::steady_clock::now() + kRestartMax;
    while (std::chrono::steady_clock::now() < end) {
      std::vector<std::string> restart;
      bool others = !error_in(answer);
      for (const auto& member : list_at(answer, "members")) {
        if (text_at(member, "result") == "done") continue;
        const auto& restarts = at(member, "restarts");
        if (restarts.is_bool() && restarts.get_bool()) {
          restart.push_back(printable(text_at(member, "name")));
        } else {
          others = true;
        }
      }
      if (others || restart.empty()) break;
      terminal_.err("waiting for " + base::listed(restart) + ", which restarts\n");
      auto again = ask();
      if (!again) return again;
      answer = *std::move(again);
    }
    return answer;
  }

  bool step(const std::string& action, const std::string& key) {
    const auto ask = [&] { return change_keys(client_, action, key, options_.force); };
    auto answer = ask();
    if (answer) answer = waited_for(*std::move(answer), ask);
    if (!answer) {
      error_ = answer.error();
      return false;
    }
    last_ = *answer;
    const std::string name = name_of_key(key);
    for (const auto& member : list_at(last_, "members")) {
      if (action == "install" && text_at(member, "result") == "done") holders_.insert(text_at(member, "name"));
    }
    error_ = error_in(last_);
    if (number_at(last_, "asked") != 0) say(name + " " + done_text(action, last_));
    if (!options_.json) print_members(terminal_, last_);
    if (last_.is_object()) {
      json::object told = last_.get_object();
      told["fingerprint"] = name;
      steps_.push_back(std::move(told));
    }
    return !error_;
  }

  int stopped(Error error, const std::string& state) {
    const std::string again = name_.empty() ? "the same command again"
                                            : "`hearsay keys rotate " + name_ + "`, which goes on with this key";
    error.cause += "; " + state;
    error.cure = (error.cure.empty() ? "" : error.cure + "; ") + "then " + again;
    if (options_.json) {
      print_json(error);
      return kFailed;
    }
    return report(terminal_, "keys rotate", error);
  }

  int end(const std::string& state) {
    if (!options_.json) {
      if (!error_) terminal_.out("done: " + name_ + " is the only key\n");
      print_absent(terminal_, client_, last_, name_, holders_);
      if (options_.show_keys && !is_key_fingerprint(key_)) terminal_.out(key_ + "\n");
    }
    if (error_) return stopped(*error_, state);
    if (options_.json) print_json(std::nullopt);
    return kDone;
  }

  void print_json(const std::optional<Error>& error) {
    json::object out{{"action", "rotate"}, {"fingerprint", name_}, {"steps", steps_}};
    if (options_.show_keys && !is_key_fingerprint(key_)) out["key"] = key_;
    json::array absent;
    for (const auto& member : list_at(last_, "absent")) {
      if (!holders_.contains(text_at(member, "name"))) absent.push_back(member);
    }
    out["absent"] = std::move(absent);
    out["error"] =
        error ? json::value(json::object{{"cause", error->cause}, {"cure", error->cure}}) : json::value();
    terminal_.out(http::pretty(out) + "\n");
  }

  const KeysOptions& options_;
  const ApiClient& client_;
  Terminal& terminal_;
  std::string key_;
  std::string name_;
  std::set<std::string> holders_;  // who has installed it
  json::value last_;               // the answer to the last step
  json::array steps_;
  std::optional<Error> error_;
};

int run_keys(const KeysOptions& options, Terminal& terminal) {
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, "keys", client.error());
  const std::string& action = options.action;
  const bool list = action == "list";
  const bool given = !options.key.empty() || !options.key_file.empty();
  if (list && given) return wrong_usage(terminal, "keys", "list takes no key", "leave it out");
  if (!options.key.empty() && !options.key_file.empty())
    return wrong_usage(terminal, "keys", "there is a key, and --key-file", "give one of the two");
  if (action == "rotate") return Rotation(options, *client, terminal).run();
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
  if (action == "install") print_absent(terminal, *client, *answer, name_of_key(*key), {});
  return error ? report(terminal, "keys", *error) : kDone;
}

}  // namespace

Command keys_command() {
  return {"keys", "List or change the keys of the whole cluster", &declare_keys, &run_keys};
}

}  // namespace hearsay::cli
