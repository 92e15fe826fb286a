// `hearsay kv`: the shared configuration.
#include <CLI/CLI.hpp>

#include <boost/json/value.hpp>
#include <filesystem>
#include <iostream>
#include <iterator>

#include "api/bytes.h"
#include "base/duration_text.h"
#include "base/words.h"
#include "cli/client/api_client.h"
#include "cli/client/follow.h"
#include "cli/client/incomplete.h"
#include "cli/client/waiting.h"
#include "cli/command.h"
#include "cli/kv/copy.h"
#include "cli/kv/warnings.h"
#include "cli/options.h"
#include "cli/rollout/follow.h"
#include "hearsay/kv.h"
#include "hearsay/kv_signed.h"
#include "hearsay/rollouts.h"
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
  add_waiting_options(app, options.waiting,
                      "until this many members are known to have it: 95%, all, or 7; applied: until its rollout "
                      "ends, without a time limit");
}

using Changes = std::vector<api::KvChange>;

// ---- get ----

void declare_kv_get(CLI::App& app, KvOptions& options) {
  add_client_options(app, options);
  add_key(app, options);
}

int run_kv_get(const ApiClient& client, const KvOptions& options, Terminal& terminal) {
  if (options.json) {
    const auto found = client.call(api::kListKv, {.prefix = options.key, .most = 1});
    if (found && !found->entries.empty() && found->entries.front().key == options.key)
      return print_json(terminal, api::to_json(found->entries.front()));
    if (!found) {  // a role may allow the key, and no list
      if (found.error().code != Errc::refused) return report(terminal, "kv get", found.error());
      const auto all = client.call(api::kGetKvSiblings, {options.key});
      if (!all) return report(terminal, "kv get", all.error());
      if (!all->values.empty()) return print_json(terminal, api::to_json(all->values.front()));
    }
  }
  const auto answer = client.fetch(api::call_of(api::kGetKv, {options.key}));
  if (!answer) return report(terminal, "kv get", answer.error());
  print_value(terminal, answer->body);
  for (const auto& [name, value] : answer->fields) {
    if (name != "hearsay-siblings") continue;
    terminal.err(
        "note: " +
        counted(base::to_number<std::int64_t>(value).value_or(0), "other value stands", "other values stand") +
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
Outcome<api::KvWritten> send(const ApiClient& client, const KvOptions& options, Changes changes) {
  for (api::KvChange& change : changes) {
    change.if_version = options.if_version;
    if (!options.replaces.empty()) change.replaces = options.replaces;
  }
  api::KvWrite body{std::move(changes)};
  const auto patience = put_waiting(body.waiting, options.waiting);
  if (!patience) return {{}, patience.error()};
  return client.call(api::kWriteKv, body, *patience);
}

// `done`: text for people, in addition to the version.
int print_written(const std::string& command, const KvOptions& options, const Answer<api::KvWritten>& answer,
                  const std::string& done, Terminal& terminal) {
  if (options.json) {
    print_json(terminal, answer.json);
  } else {
    terminal.out(done + "version " + printable(answer.stamp.version) + "\n");
    print_waiting(terminal, answer.wait, kv_waiting_text());
  }
  return report_waiting(terminal, command, answer.wait, options.waiting, options);
}

// Whether the keys under this prefix are still as these changes have left them.
Result<bool> has_changes(const ApiClient& client, const std::string& prefix, const Changes& changes,
                         const api::KvStamp& stamp) {
  for (const api::KvChange& change : changes) {
    if (!change.key.starts_with(prefix)) continue;
    const auto found = client.call(api::kGetKvSiblings, {change.key});
    if (!found && found.error().code != Errc::not_found) return Failure(found.error());
    const bool exists = found && !found->values.empty();
    const std::string value = value_of(change.content);
    const auto signed_change = read_signed(value);
    const bool deletes = change.delete_ || (signed_change && signed_change->deleted);
    if (exists == deletes) return false;
    if (exists && found->values[0].stamp.version != stamp.version && value_of(found->values[0].content) != value)
      return false;
  }
  return true;
}

int write_and_follow(const ApiClient& client, const std::string& command, KvOptions options, const Changes& changes,
                     Terminal& terminal) {
  std::vector<std::string> keys;
  for (const api::KvChange& change : changes) keys.push_back(change.key);
  auto wait = RolloutWait::of_keys(client, keys, std::exchange(options.waiting, {}).timeout);
  if (!wait) return report_unfollowed(terminal, command, wait.error());
  const auto answer = send(client, options, changes);
  if (!answer) return report(terminal, command, answer.error());
  wait->is_still_written = [&](const std::string& prefix) {
    return has_changes(client, prefix, changes, answer->stamp);
  };
  return wait->follow(client, command, options.json, terminal);
}

int write(const ApiClient& client, const std::string& command, const KvOptions& options, Changes changes,
          const std::string& done, Terminal& terminal) {
  if (const auto error = validate_wait(options.waiting.wait)) return wrong_usage(terminal, command, *error);
  if (is_wait_for_applied(options.waiting.wait))
    return write_and_follow(client, command, options, changes, terminal);
  api::WaitFor ignored;
  if (const auto patience = put_waiting(ignored, options.waiting); !patience)
    return wrong_usage(terminal, command, patience.error());
  const auto answer = send(client, options, std::move(changes));
  if (!answer) return report(terminal, command, answer.error());
  return print_written(command, options, *answer, done, terminal);
}

// Makes a key below `prefix` of each file below the directory. Follows links. Skips names that begin with "..",
// which belong to `kv sync`.
Result<Changes> changes_of_dir(const std::string& dir, const std::string& prefix) {
  namespace fs = std::filesystem;
  Changes changes;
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
    changes.push_back({prefix + path.substr(dir.size()), api::kv_value_of(*value)});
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

int put_dir(const ApiClient& client, const KvOptions& options, Terminal& terminal) {
  if (options.value || !options.file.empty())
    return wrong_usage(terminal, "kv put", "there is a directory and a value", "give one of the two");
  const auto with_slash = [](const std::string& path) { return path.ends_with('/') ? path : path + "/"; };
  auto changes = changes_of_dir(with_slash(options.dir), with_slash(options.key));
  if (!changes) return report(terminal, "kv put", changes.error());
  warn_of_put_dir(client, with_slash(options.dir), with_slash(options.key), *changes, terminal);
  if (options.ttl) terminal.err("warning: --ttl has no effect with --dir\n");
  const std::string done = counted(changes->size(), "key is written", "keys are written");
  return write(client, "kv put", options, *std::move(changes), done + ", ", terminal);
}

int run_kv_put(const ApiClient& client, const KvOptions& options, Terminal& terminal) {
  if (!options.dir.empty()) return put_dir(client, options, terminal);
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
  api::KvChange change{options.key, api::kv_value_of(value)};
  if (options.ttl) {
    const auto ttl = base::parse_duration(*options.ttl);
    if (!ttl || *ttl < std::chrono::seconds(1)) {
      return wrong_usage(terminal, "kv put", "\"" + *options.ttl + "\" is not a valid time to live",
                         "write for example --ttl 1h, at least 1s");
    }
    change.ttl_ms = *ttl / std::chrono::milliseconds(1);
  }
  return write(client, "kv put", options, {std::move(change)}, "", terminal);
}

void declare_kv_delete(CLI::App& app, KvOptions& options) {
  add_client_options(app, options);
  add_write_options(app, options);
  add_words(app, "KEY", options.keys, "such as app/limit, and more of them: all are deleted or none");
  app.add_option("--prefix", options.below, "all keys with this prefix: app/")->type_name("PREFIX");
  app.add_flag("--dry-run", options.dry_run, "only say which keys would be deleted");
}

// Without keys it follows the present version, so that a repeated command ends as the first one has.
int delete_and_follow(const ApiClient& client, const KvOptions& options, const std::vector<std::string>& keys,
                      Terminal& terminal) {
  if (keys.size() > kKvChangesMax)
    return report(terminal, "kv delete",
                  {Errc::too_large,
                   "one version can delete " + std::to_string(kKvChangesMax) + " keys, and these are " +
                       std::to_string(keys.size()) + "; nothing was deleted",
                   "delete them in parts, with longer prefixes"});
  Changes changes;
  for (const std::string& key : keys) changes.push_back({.key = key, .delete_ = true});
  if (!changes.empty()) return write_and_follow(client, "kv delete", options, changes, terminal);
  terminal.err("note: no key begins with " + printable(*options.below) + "\n");
  const auto wait = RolloutWait::of_keys(client, {*options.below}, options.waiting.timeout);
  if (!wait) return report_unfollowed(terminal, "kv delete", wait.error());
  return wait->follow(client, "kv delete", options.json, terminal);
}

// Uses as few writes as possible.
int delete_below(const ApiClient& client, const KvOptions& options, Terminal& terminal) {
  if (options.below->empty()) {  // usually a shell variable that is not set
    return wrong_usage(terminal, "kv delete", "the prefix is empty, and all keys would be deleted",
                       "name those that shall go: --prefix app/");
  }
  if (!options.keys.empty() || options.if_version || !options.replaces.empty()) {
    return wrong_usage(terminal, "kv delete", "--prefix cannot be combined with keys or versions",
                       "give one of the two");
  }
  std::vector<std::string> keys;
  const auto listed =
      each_entry(client, *options.below, false, [&](const api::KvEntry& entry) { keys.push_back(entry.key); });
  if (!listed) return report(terminal, "kv delete", listed.error());
  warn_of_neighbours(*options.below, keys, terminal);
  if (!options.dry_run && is_wait_for_applied(options.waiting.wait))
    return delete_and_follow(client, options, keys, terminal);
  if (options.dry_run || keys.empty()) {
    if (options.json) return print_json(terminal, json::object{{"keys", api::to_json(keys)}});
    for (const auto& key : keys) terminal.out(printable(key) + "\n");
    terminal.out(counted(keys.size(), "key", "keys") +
                 (keys.empty() ? " begin with " + printable(*options.below) : " would be deleted") + "\n");
    return kDone;
  }
  Answer<api::KvWritten> last;
  std::size_t most = kKvChangesMax;
  for (std::size_t next = 0; next < keys.size();) {
    Changes changes;
    for (; next < keys.size() && changes.size() < most; ++next)
      changes.push_back({.key = keys[next], .delete_ = true});
    const std::size_t before = next - changes.size();
    auto answer = send(client, options, std::move(changes));
    if (!answer && answer.error().code == Errc::too_large && next - before > 1) {
      most = (next - before) / 2;  // these keys have many siblings
      next = before;
      continue;
    }
    if (!answer) {
      Error error = answer.error();
      error.cause += "; " + std::to_string(before) + " of " + std::to_string(keys.size()) + " keys are deleted";
      return report(terminal, "kv delete", error);
    }
    last = *answer;
  }
  const std::string done = counted(keys.size(), "key is deleted", "keys are deleted");
  return print_written("kv delete", options, last, done + ", ", terminal);
}

int run_kv_delete(const ApiClient& client, const KvOptions& options, Terminal& terminal) {
  if (options.below) return fail_if_incomplete(terminal, "kv delete", delete_below(client, options, terminal));
  if (options.keys.empty())
    return wrong_usage(terminal, "kv delete", "no key is named", "`hearsay kv delete KEY`, or --prefix app/");
  Changes changes;
  for (const auto& key : options.keys) {
    if (key.ends_with('/'))
      terminal.err(printable("note: " + key + " names one key; `hearsay kv delete --prefix " + key +
                             "` deletes the keys below it") +
                   "\n");
    if (options.dry_run) terminal.out(printable(key) + "\n");
    changes.push_back({.key = key, .delete_ = true});
  }
  return options.dry_run ? kDone : write(client, "kv delete", options, std::move(changes), "", terminal);
}

// ---- list ----

void declare_kv_list(CLI::App& app, KvOptions& options) {
  add_client_options(app, options);
  add_prefix(app, options);
  app.add_flag("--keys", options.only_keys, "only the keys, each on a line");
}

int run_kv_list(const ApiClient& client, const KvOptions& options, Terminal& terminal) {
  std::vector<api::KvEntry> all;
  const auto listed = each_entry(client, options.prefix, !options.only_keys,
                                 [&](const api::KvEntry& entry) { all.push_back(entry); });
  if (!listed) return report(terminal, "kv list", listed.error());
  if (options.json) return print_json(terminal, json::object{{"entries", api::to_json(all)}});
  Table table({"Key", "Value", "Written (UTC)", "Writer"});
  for (const auto& entry : all) {
    if (is_hidden_rollout_key(entry.key, options.prefix)) continue;
    const std::string key = printable(entry.key);
    if (options.only_keys) {
      terminal.out(key + "\n");
    } else {
      table.add(
          {{key}, {short_value(entry.content)}, {second_of(entry.stamp.written)}, {printable(entry.stamp.writer)}});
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
  const auto show = [&](const api::KvEntry& change) {
    if (options.json) return terminal.out(api::serialize(change) + "\n");
    if (is_hidden_rollout_key(change.key, options.prefix)) return;
    const std::string key = printable(change.key);
    std::string line =
        change.deleted ? key + terminal.paint(Style::dim, "  deleted") : key + " = " + short_value(change.content);
    if (const auto skipped = change.skipped; skipped > 0)
      line += terminal.paint(Style::dim, "  (" + std::to_string(skipped) + " changes before it went by unseen)");
    terminal.out(line + "\n");
  };
  const auto target = [&](bool) {
    copy.begin();
    return api::call_of(api::kListKv, {.prefix = options.prefix, .watch = true});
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
std::string missing_text(const api::WaitCounts& holders) {
  if (holders.missing.empty()) return "";
  return "; missing: " + printable(listed(holders.missing)) + (holders.more ? " and others" : "");
}

void print_store(Terminal& terminal, const api::KvFigures& answer) {
  Table table({});
  const auto row = [&](const char* name, std::string text, Style style = Style::plain) {
    table.add({{std::string("  ") + name}, {std::move(text), style}});
  };
  row("entries", std::to_string(answer.entries));
  row("bytes", std::to_string(answer.bytes));
  row("deleted keys", std::to_string(answer.deleted));
  const std::string& error = answer.fault;
  const auto unsaved = answer.unsaved;
  if (!error.empty()) {
    row("disk", printable(error), Style::bad);
  } else if (unsaved > 0) {
    row("disk", counted(unsaved, "entry is", "entries are") + " on the way");
  }
  const auto clock = base::to_number<std::int64_t>(answer.clock_ms).value_or(0);
  if (clock != 0) {
    row("clock",
        base::duration_text(std::chrono::milliseconds(std::abs(clock))) + (clock > 0 ? " ahead of" : " behind") +
            " most others': set it",
        Style::warn);
  }
  if (const auto progress = answer.progress; progress > 0 && progress < 100)
    row("taking in", std::to_string(progress) + " % of another member's entries", Style::warn);
  terminal.out(table.render(terminal));
}

int run_kv_status(const ApiClient& client, const KvOptions& options, Terminal& terminal) {
  const auto timeout = base::parse_duration(options.timeout);
  if (!timeout || *timeout < std::chrono::milliseconds(1) || *timeout > std::chrono::minutes(10)) {
    return wrong_usage(terminal, "kv status", "\"" + options.timeout + "\" is not a valid timeout",
                       "write for example --timeout 5s, at most 10m");
  }
  const api::KvStatusQuery query{if_given(options.key), timeout};
  const auto answer = client.call(api::kGetKvStatus, query, kPatience + *timeout);
  if (!answer) return report(terminal, "kv status", answer.error());
  const auto holders = answer->holders.counts.value_or(api::WaitCounts{});
  const auto members = holders.members;
  const auto held = holders.held;
  const auto failed = answer->failed;
  const bool all = held >= members && members > 0 && failed == 0;
  if (options.json) {
    print_json(terminal, answer->json);
  } else if (members == 0) {
    const auto error = answer->holders.error.value_or(api::ErrorDetail{});
    return report(terminal, "kv status", {Errc::unreachable, error.cause, error.cure});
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
    if (const auto others = holders.others; others > 0)
      terminal.out(std::to_string(others) + " more cannot have it: they run no hearsay, or 0.1\n");
    for (const auto& refusal : answer->refused) {
      terminal.out(terminal.paint(Style::bad, printable(refusal.member) + " refuses the new version of " +
                                                  printable(refusal.why)) +
                   "\n");
    }
    if (answer->store) print_store(terminal, *answer->store);
    if (const auto& entry = answer->entry) {
      terminal.out("written " + second_of(entry->stamp.written) + " UTC by " + printable(entry->stamp.writer) +
                   ", version " + printable(entry->stamp.version) + "\n");
    }
  }
  return all ? kDone : kUnmet;
}

void declare_kv_repair(CLI::App& app, KvOptions& options) {
  add_client_options(app, options);
  app.add_option("PEER", options.key, "the member to compare with; without it, any")->type_name("");
}

int run_kv_repair(const ApiClient& client, const KvOptions& options, Terminal& terminal) {
  const auto answer = client.call(api::kRepairKv, {options.key}, kLong);
  if (!answer || options.json) return error_or_json(terminal, "kv repair", answer);
  const auto received = answer->received;
  const auto sent = answer->sent;
  const auto dropped = answer->dropped;
  const auto not_signed = answer->not_signed;
  const std::string peer = printable(answer->peer);
  std::string text = "nothing differs from " + peer + "\n";
  const bool differs = answer->differs;
  if (differs || received + sent + dropped + not_signed + answer->unproven > 0) {
    text = "compared with " + peer + ": " + counted(received, "entry", "entries") + " came, " +
           counted(sent, "entry was", "entries were") + " offered there, " + std::to_string(dropped) +
           " had been deleted\n";
  }
  if (not_signed > 0) {
    text += terminal.paint(Style::warn, counted(not_signed, "entry was", "entries were") +
                                            " not taken, because nobody in this agent's kv.signers has signed " +
                                            (not_signed == 1 ? "it" : "them")) +
            "; set the same kv.signers on all members, and sign values that were written before that\n";
  } else if (answer->unproven > 0) {
    text += terminal.paint(Style::warn, counted(answer->unproven, "entry was", "entries were") + " not taken") +
            "; " + printable(answer->first_unproven) + "\n";
  } else if (differs) {
    text += terminal.paint(Style::warn, "the two still differ") +
            "; repeat the command, and if that stays while nobody writes, run it on " + peer +
            ", which may refuse entries; then compare kv.bytes_max and the clocks of both\n";
  }
  terminal.out(text + std::to_string(answer->bytes) + " bytes, " +
               counted(answer->round_trips, "round trip", "round trips") + ", " + std::to_string(answer->took_ms) +
               " ms\n");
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
