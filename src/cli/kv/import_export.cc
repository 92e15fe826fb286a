// `hearsay kv export` and `hearsay kv import`: the shared configuration as lines of JSON.
#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <fstream>
#include <iostream>
#include <map>
#include <optional>
#include <set>

#include "agent/consul/kv_entries.h"
#include "api/bytes.h"
#include "base/listed.h"
#include "base/words.h"
#include "cli/client/api_client.h"
#include "cli/client/follow.h"
#include "cli/client/incomplete.h"
#include "cli/command.h"
#include "cli/kv/changes.h"
#include "cli/kv/copy.h"
#include "cli/kv/store_copy.h"
#include "cli/kv/warnings.h"
#include "cli/options.h"
#include "cli/snapshot/rollouts.h"
#include "console/progress.h"
#include "hearsay/files.h"
#include "hearsay/kv.h"
#include "hearsay/kv_signed.h"
#include "hearsay/rollouts.h"
#include "services/files/record.h"

namespace hearsay::cli {
namespace {

namespace json = boost::json;

struct KvLinesOptions : ClientOptions {
  std::string what;  // a prefix, or a file
  std::optional<std::string> replace;
};

void declare_kv_export(CLI::App& app, KvLinesOptions& options) {
  add_client_options(app, options);
  app.add_option("PREFIX", options.what, "only keys with this prefix: app/")->type_name("");
}

// A prefix or a filter would lose the keys that hold the flags, so each key's last line gets a field for them.
Result<void> add_flags_to_lines(const KvLinesOptions& options, std::map<std::string, std::string>& lines) {
  const auto client = ApiClient::create(options);
  if (!client) return Failure(client.error());
  return each_entry(*client, agent::consul::flags_key(options.what).substr(0, kKvKeyBytesMax), true,
                    [&](const api::KvEntry& flags) {
                      const auto key = lines.find(flags.key.substr(agent::consul::flags_key("").size()));
                      const auto number = base::to_number<std::uint64_t>(value_of(flags.content)).value_or(0);
                      if (key == lines.end() || number == 0) return;
                      std::string& text = key->second;
                      const auto latest =
                          api::parse<api::KvEntry>(text.substr(text.rfind('\n', text.size() - 2) + 1));
                      // As a string, because many readers of JSON round large numbers.
                      if (latest.stamp.version == flags.stamp.version)
                        text.insert(text.rfind('}'), R"(,"consul_flags":")" + std::to_string(number) + '"');
                    });
}

int run_kv_export(const KvLinesOptions& options, Terminal& terminal) {
  std::map<std::string, std::string> lines;  // by key
  bool is_current = false;
  const auto target = [&](bool) {
    lines.clear();
    return api::call_of(api::kListKv, {.prefix = options.what, .watch = true, .raw = true});
  };
  const auto take = [&](const http::Client::Event& event) {
    is_current = event.name == "current";
    if (event.name != "change") return !is_current;
    const auto change = api::parse<api::KvEntry>(event.data);
    if (change.siblings == 0) lines.erase(change.key);  // all values of this key follow
    if (!change.deleted) lines[change.key] += event.data + "\n";
    return true;
  };
  const int status = follow(options, {"kv export", target, take, ""}, terminal);
  if (status != kDone) return status;
  if (!is_current) return kFailed;  // interrupted
  if (const auto added = add_flags_to_lines(options, lines); !added) {
    if (added.error().code != Errc::refused) return report(terminal, "kv export", added.error());
    terminal.err("note: flags from Consul's API are left out: " + printable(added.error().cause) + "\n");
  }
  for (const auto& [key, values] : lines) terminal.out(values);
  return fail_if_incomplete(terminal, "kv export", kDone);
}

void declare_kv_import(CLI::App& app, KvLinesOptions& options) {
  add_client_options(app, options);
  app.add_option("FILE", options.what,
                 "as `kv export` or `consul kv export` writes it; - or none: standard input is read")
      ->type_name("");
  app.add_option("--replace", options.replace,
                 "delete the keys with this prefix that the file lacks; \"\": all others")
      ->type_name("PREFIX");
}

struct Imported {
  std::size_t writes = 0;
  std::size_t outdated = 0;  // signed values that existed already, or were older than the present ones
  std::size_t replaced = 0;  // values that a later one of the same key replaced, because the key keeps only one
};

// Makes all changes, in as few writes as possible. Errors: those of the agent.
Result<Imported> write_changes(const ApiClient& client, std::vector<api::KvChange>& changes, Terminal& terminal) {
  constexpr std::size_t kWriteBytes = std::size_t{512} << 10;  // a single change may be larger
  Imported done;
  console::Progress progress(terminal);
  std::size_t most = kKvChangesMax;
  for (std::size_t next = 0; next < changes.size();) {
    const auto rest = std::span(changes).subspan(next);
    const std::size_t count = count_for_one_write(rest, most, kWriteBytes);
    const api::KvWrite body{{rest.begin(), rest.first(count).end()}};
    const auto answer = client.call(api::kWriteKv, body, kLong);
    api::KvChange& first = changes[next];
    const Errc code = answer ? Errc() : answer.error().code;
    if (answer) {
      ++done.writes;
      most = std::min(2 * most, kKvChangesMax);
    } else if ((code == Errc::outdated || code == Errc::too_large) && count > count_for_one_write(rest, 1, 0)) {
      most = count / 2;  // perhaps only some are outdated, or they replace too many siblings
      continue;
    } else if (code == Errc::outdated) {
      ++done.outdated;
    } else if (code == Errc::invalid_argument && std::exchange(first.replaces, std::nullopt)) {
      ++done.replaced;
      continue;
    } else {
      Error error = answer.error();
      error.cause += "; " + std::to_string(next) + " of " + std::to_string(changes.size()) + " changes are made";
      return Failure(std::move(error));
    }
    next += count;
    progress.show("import", static_cast<double>(next) / static_cast<double>(changes.size()));
  }
  return done;
}

// A backup has no files. An old announcement would replace a good file by one that no member has.
bool announces_file(const api::KvChange& entry) {
  if (!entry.key.starts_with(kFileKeyPrefix)) return false;
  const std::string value = entry.content.value.value_or("");
  const auto is_signed = read_signed(value);
  return (is_signed && is_signed->deleted) || services::files::decode_record(is_signed ? is_signed->value : value);
}

// Each key's flags follow its last value.
std::vector<api::KvChange> with_flags(KvChanges changes) {
  std::vector<api::KvChange> all;
  for (; !changes.all.empty(); changes.all.pop_back()) {
    if (const auto flags = changes.flags.extract(changes.all.back().key))
      all.push_back({agent::consul::flags_key(flags.key()), {flags.mapped()}});
    all.push_back(std::move(changes.all.back()));
  }
  std::ranges::reverse(all);
  return all;
}

// A cluster that knows no good version of a prefix gives the first one to all members at once. So a version that
// had not passed its stages needs its records there. Elsewhere they would let it skip the stages.
Result<std::vector<api::KvChange>> records_to_import(const ApiClient& client,
                                                     const std::vector<api::KvChange>& changes,
                                                     Terminal& terminal) {
  std::vector<api::KvChange> records;
  if (std::ranges::none_of(changes, &is_rollout_key, &api::KvChange::key)) return records;
  StoreCopy store;
  for (const api::KvChange& change : changes) store[change.key].values.push_back({value_of(change.content)});
  for (const SavedRollout& rollout : rollouts_in(store)) {
    const bool has_passed = rollout.present == rollout.good && rollout.halt.empty();
    if (has_passed || rollout.present.empty()) continue;
    const auto known = client.fetch(api::call_of(api::kGetKv, {rollout.key_of_last_good()}));
    if (known || known.error().code == Errc::refused) continue;
    if (known.error().code != Errc::not_found) return Failure(known.error());
    for (const auto& [key, stored] : rollout.records)
      records.push_back({key, api::kv_value_of(stored.values.back().bytes)});
    terminal.err("hearsay kv import: note: " + printable(rollout.prefix) +
                 " had not passed its stages, so its last good version and its halt are imported, too\n");
  }
  return records;
}

// Adds deletions of all keys under the prefix that are not among the changes. Returns their number.
Result<std::size_t> add_deletions(const ApiClient& client, const std::string& prefix, KvChanges& file,
                                  Terminal& terminal) {
  std::vector<api::KvChange>& changes = file.all;
  if (changes.empty()) {  // usually the command before the pipe has failed
    return fail(Errc::invalid_argument, "there is nothing to import, and every existing key would be deleted",
                "`hearsay kv delete` deletes keys by their names");
  }
  std::set<std::string> stay;
  for (const api::KvChange& change : changes) stay.emplace(change.key);
  for (const auto& [key, flags] : file.flags) stay.emplace(agent::consul::flags_key(key));
  std::vector<std::string> deleted;
  const auto listed = each_entry(client, prefix, false, [&](const api::KvEntry& entry) {
    const std::string& key = entry.key;
    if (!stay.contains(key) && !key.starts_with(kFileKeyPrefix) && !is_rollout_key(key)) deleted.push_back(key);
  });
  if (!listed) return Failure(listed.error());
  if (was_incomplete())
    return fail(Errc::wrong_state, "this agent cannot tell which keys to delete", "import on another member");
  warn_of_neighbours(prefix, deleted, terminal);
  for (const std::string& key : deleted) changes.push_back({.key = key, .delete_ = true});
  return deleted.size();
}

int run_kv_import(const ApiClient& client, const KvLinesOptions& options, Terminal& terminal) {
  const bool from_file = !options.what.empty() && options.what != "-";
  std::ifstream file;
  if (from_file) file.open(options.what);
  if (from_file && !file) {
    return report(terminal, "kv import",
                  {Errc::io, "cannot read " + options.what, "check the path, and who may read it"});
  }
  auto changes = read_kv_changes(from_file ? file : std::cin);
  if (!changes) return report(terminal, "kv import", changes.error());
  if (const auto files = std::erase_if(changes->all, &announces_file)) {
    terminal.err("hearsay kv import: note: " +
                 counted(files, "key announces a file, and is", "keys announce files, and are") +
                 " left out; `hearsay file put` brings files back\n");
  }
  if (const std::vector unknown(changes->unknown_fields.begin(), changes->unknown_fields.end()); !unknown.empty())
    terminal.err("warning: these fields have no effect: " + printable(base::listed(unknown)) + "\n");
  if (!changes->unusable_flags.empty()) {
    terminal.err(
        "warning: these keys get no flags, which need a whole number from 0 and a key of at most 498 bytes: " +
        printable(base::listed(changes->unusable_flags)) + "\n");
  }
  auto all = records_to_import(client, changes->all, terminal);
  if (!all) return report(terminal, "kv import", all.error());
  if (std::erase_if(changes->all, [](const api::KvChange& change) { return is_rollout_key(change.key); }) >
      all->size())
    terminal.err("hearsay kv import: note: the records of earlier rollouts are left out\n");
  const auto deleted =
      options.replace ? add_deletions(client, *options.replace, *changes, terminal) : Result<std::size_t>(0);
  if (!deleted) return report(terminal, "kv import", deleted.error());
  std::ranges::move(with_flags(*changes), std::back_inserter(*all));
  const auto done = write_changes(client, *all, terminal);
  if (!done) return report(terminal, "kv import", done.error());
  const std::size_t values = changes->all.size() - done->outdated - *deleted;
  if (options.json)
    return print_json(terminal, json::object{{"values", values},
                                             {"writes", done->writes},
                                             {"expired", changes->expired},
                                             {"deleted", *deleted},
                                             {"outdated", done->outdated},
                                             {"replaced", done->replaced}});
  const auto also = [](std::size_t count, const char* singular, const char* many) {
    return count == 0 ? "" : "; " + counted(count, singular, many);
  };
  terminal.out(
      counted(values, "value is written", "values are written") +
      (done->writes > 1 ? ", in " + std::to_string(done->writes) + " writes" : "") +
      (changes->expired > 0 ? "; the time of " + std::to_string(changes->expired) + " more was over" : "") +
      also(*deleted, "key that was not among them is deleted", "keys that were not among them are deleted") +
      also(done->outdated, "signed value was there already, or a later one",
           "signed values were there already, or later ones") +
      also(done->replaced, "value has gone, as its key keeps the latest only",
           "values have gone, as their keys keep the latest only") +
      "\n");
  return kDone;
}

}  // namespace

Command kv_export_command() {
  return {"kv export", "Print the configuration as lines of JSON", &declare_kv_export, &run_kv_export};
}
Command kv_import_command() {
  return {"kv import", "Import keys from an export", &declare_kv_import, &run_kv_import};
}

}  // namespace hearsay::cli
