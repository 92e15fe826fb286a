// `hearsay file sync`: keeps a directory equal to the cluster's files. It changes only when the agent has all of
// them.
#include <sys/stat.h>

#include <CLI/CLI.hpp>
#include <format>
#include <map>
#include <tuple>

#include "agent/handlers/orphans.h"
#include "base/duration_text.h"
#include "base/rng.h"
#include "cli/file/client.h"
#include "cli/file/tagged_changes.h"
#include "cli/sync/dir_sync.h"
#include "cli/sync/last_good.h"
#include "cli/sync/staged.h"
#include "hearsay/files.h"
#include "runtime/disk/file.h"
#include "runtime/net/seal.h"
#include "runtime/transfer/hashing.h"
#include "runtime/transfer/local_file.h"
#include "services/rollout/records.h"

namespace hearsay::cli {
namespace {

constexpr int kFileSyncPauseMs = 500;

void declare_file_sync(CLI::App& app, SyncOptions& options) {
  add_sync_options(app, options, "only files below this, which becomes no part of the names: web/");
  app.add_option("--spread", options.spread,
                 "wait a random time up to this before a change, so that not all machines restart at once")
      ->type_name("TIME")
      ->excludes("--stages")
      ->excludes("--last-good");
}

// A value is the JSON that describes a file.
class AgentFiles final : public FileContents {
 public:
  AgentFiles(const ApiClient& client, const console::Interrupts& interrupts)
      : client_(client), interrupts_(interrupts) {}

  bool is_in(const std::string& path, const std::string& value) override {
    const auto file = api::parse<api::FileInfo>(value);
    struct stat now{};
    if (::stat(path.c_str(), &now) != 0 || std::cmp_not_equal(now.st_size, file.size) ||
        (now.st_mode & 0777) != mode_of_file(file))
      return false;
    Hashed& known = hashed_[file.name];
    const Stamp stamp{now.st_ino, now.st_mtim.tv_sec, now.st_mtim.tv_nsec};
    if (known.stamp != stamp) known = {stamp, sha256_of(path)};
    return known.sha256 == file.sha256;
  }
  Result<void> write(int fd, const std::string& value, const std::string& what) override {
    return fetch_contents(client_, api::parse<api::FileInfo>(value), interrupts_,
                          [&](std::string_view bytes) -> Result<void> {
                            if (!disk::write_all(fd, bytes))
                              return disk::io_error("cannot write " + what, errno, "directory");
                            return {};
                          });
  }
  std::optional<mode_t> mode_of(const std::string& value) override {
    return mode_of_file(api::parse<api::FileInfo>(value));
  }
  bool is_shared() const override { return true; }

 private:
  using Stamp = std::tuple<ino_t, time_t, long>;
  struct Hashed {
    Stamp stamp{};
    std::string sha256;
  };
  // Empty: it cannot be read.
  std::string sha256_of(const std::string& path) const {
    auto source = transfer::Source::open(path);
    for (transfer::Sha256 sha256; source && !interrupts_.wait(0);) {
      const auto bytes = source->read(services::files::kPieceBytes);
      if (!bytes) break;
      if (bytes->empty()) return services::files::to_hex(sha256.finish());
      sha256.add(as_bytes(*bytes));
    }
    return "";
  }

  const ApiClient& client_;
  const console::Interrupts& interrupts_;
  std::map<std::string, Hashed> hashed_;  // by name
};

constexpr const char* kTheAgent = "the agent";

// What the directory should have, or why that cannot be said yet.
struct Wanted {
  Files files{};
  std::string waits_for{};  // a file, or kTheAgent; empty: `files` is complete
  std::string error{};
  std::uint64_t bytes_here = 0;
  bool is_refused = false;
};

Wanted read_wanted(const ApiClient& client, const std::string& prefix) {
  const auto ready = client.call(api::kGetReadiness);
  const auto answer = client.call(api::kListFiles, {.prefix = prefix, .count = false});
  if (!answer) return {{}, kTheAgent, describe(answer.error()), 0, answer.error().code == Errc::refused};
  // An agent that has just started may know only some of the names.
  if (!ready) return {{}, kTheAgent, "it has not joined its cluster yet"};
  if (!ready->incomplete.empty()) return {{}, kTheAgent, ready->incomplete};
  Wanted wanted;
  for (const auto& file : answer->files) {
    const std::string name = file.name, state = file.state;
    if (!name.starts_with(prefix) || (state == "unwanted" && file.trouble.empty())) continue;
    wanted.bytes_here += file.bytes_here;
    if (state != "held" && wanted.error.empty()) {
      wanted.waits_for = name;
      wanted.error = file.trouble;
    }
    wanted.files[name.substr(prefix.size())] =
        api::serialize(api::FileInfo{name, file.size, file.mode, file.sha256, file.id});
  }
  return wanted;
}

// The files for this member among these announcements, once the agent has them all.
Result<Files> held_files(const ApiClient& client, const std::string& prefix, const Files& announcements) {
  const auto own = client.call(api::kGetTags);
  if (!own) return Failure(own.error());
  Files files;
  for (const auto& [name, value] : announcements) {
    const auto record = services::files::decode_record(value);
    if (!record || !is_wanted(*record, own->tags)) continue;
    const api::FileInfo file = announced_file(prefix + name, *record);
    if (const auto first = client.fetch(api::call_of(api::kGetFileContents, {file.id})); !first)
      return fail(first.error().code, file.name + ": " + first.error().cause);
    files[name] = api::serialize(file);
  }
  return files;
}

// Whether the agent has the contents of this version's files.
Readiness readiness_of_contents(const ApiClient& client, const std::string& prefix, const Files& next) {
  const auto held = held_files(client, prefix, next);
  if (held) return {};
  if (held.error().code == Errc::refused) return {held.error().cause, true};
  const Wanted wanted = read_wanted(client, prefix);
  if (wanted.waits_for.empty()) return {"it is waiting for " + held.error().cause};
  if (wanted.error.empty()) return {"it is waiting for " + wanted.waits_for};
  if (wanted.waits_for == kTheAgent) return {"it is waiting for the agent: " + wanted.error, true};
  return {"it cannot get " + wanted.waits_for + ": " + wanted.error, true};
}

Readiness readiness_for(const ApiClient& client, const std::string& prefix, const Files& next, const Files& good,
                        const std::vector<std::string>& untried) {
  const auto own = client.call(api::kGetTags);
  if (!own) return {"it is waiting for " + own.error().cause};
  // Each file makes at most three groups, and each deleted one a fourth. But puts at the same moment can exceed the
  // limit on names.
  static_assert(kRolloutGroupsMax >= 4 * kFileNamesMax);
  GroupNames groups = groups_of_changes(next, good, own->tags, untried);
  if (!services::rollout::do_group_names_fit(groups.all))
    return {std::format("its {} changes that are only for some members are too many, or have too many tags; "
                        "make them in several versions",
                        groups.all.size()),
            true};
  if (is_for_others(next, good, own->tags)) return {.is_excluded = true, .all_groups = std::move(groups.all)};
  Readiness readiness = readiness_of_contents(client, prefix, next);
  readiness.groups = std::move(groups.own);
  readiness.all_groups = std::move(groups.all);
  return readiness;
}

// It goes by the directory, because the member's tags may have changed since it got its files.
RolloutFiles find_files(const std::string& prefix, const DirSync& sync, FileContents& contents,
                        const Files& announcements) {
  RolloutFiles files;
  for (const std::string& name : sync.dir().present_files()) {
    const auto announced = announcements.find(name);
    const auto record =
        announced == announcements.end() ? std::nullopt : services::files::decode_record(announced->second);
    if (record && record->where.empty()) continue;
    const bool is_of_version =
        record && contents.is_in(sync.path() + "/" + name, api::serialize(announced_file(prefix + name, *record)));
    (is_of_version ? files.tagged : files.kept).push_back(prefix + name);
  }
  return files;
}

StagedSource staged_files(const ApiClient& client, const std::string& prefix, DirSync& sync,
                          FileContents& contents) {
  const auto lacks_part = [&](const Files& announcements, const Tags& tags) {
    return std::ranges::any_of(announcements, [&](const auto& file) {
      const auto record = services::files::decode_record(file.second);
      return record && !record->where.empty() && is_wanted(*record, tags) &&
             !contents.is_in(sync.path() + "/" + file.first,
                             api::serialize(announced_file(prefix + file.first, *record)));
    });
  };
  return {"file sync",
          std::string(kFileKeyPrefix) + prefix,
          [&](const Files& next, const Files& good, const std::vector<std::string>& untried) {
            return readiness_for(client, prefix, next, good, untried);
          },
          [&](const Files& values) { return held_files(client, prefix, values); },
          lacks_part,
          [&](const Files& values) { return find_files(prefix, sync, contents, values); }};
}

}  // namespace

int run_file_sync(const ApiClient& client, const SyncOptions& options, Terminal& terminal) {
  using std::chrono::steady_clock;
  const auto spread = base::parse_duration(options.spread.value_or("0"));
  if (!spread)
    return wrong_usage(terminal, "file sync", "\"" + *options.spread + "\" is not a duration",
                       "write for example --spread 5m");
  const console::Interrupts interrupts;
  AgentFiles contents(client, interrupts);
  auto sync = DirSync::open(
      options, {"file sync", "file", "files " + (options.prefix.empty() ? "/" : options.prefix), contents},
      interrupts, terminal);
  if (!sync) return sync.error();
  const StagedSource source = staged_files(client, options.prefix, *sync, contents);
  if (options.stages) return run_staged(options, source, *sync, interrupts, terminal);
  if (options.last_good) return fetch_last_good(options, source, *sync, interrupts, terminal);
  const auto say = [&](const std::string& text) { terminal.err("hearsay file sync: " + printable(text) + "\n"); };
  base::Rng rng(net::random_seed());
  TransferPatience patience(std::nullopt);
  std::optional<Files> applied;
  std::optional<steady_clock::time_point> due;
  std::string told;
  do {
    if (agent::inherits_orphans()) agent::reap_orphans();
    const Wanted wanted = read_wanted(client, options.prefix);
    if (wanted.is_refused && options.once) return report(terminal, "file sync", {Errc::refused, wanted.error, ""});
    if (!wanted.waits_for.empty()) {
      const std::string text =
          "waiting for " + wanted.waits_for + (wanted.error.empty() ? "" : ": " + wanted.error);
      const std::string without_numbers = text.substr(0, text.find_first_of("0123456789", text.find(": ")));
      if (std::exchange(told, without_numbers) != without_numbers) say(text);
      if (options.once && patience.is_over(wanted.bytes_here, !wanted.error.empty())) return kFailed;
      continue;
    }
    told.clear();
    if (wanted.files == applied) {
      due.reset();
      if (sync->again() && *sync->again() <= steady_clock::now()) sync->try_again();
      continue;
    }
    if (!due) {
      // A machine that has just started takes the files at once.
      const auto pause =
          std::chrono::floor<std::chrono::seconds>(rng.within(applied || options.once ? *spread : Duration{}));
      if (pause.count() > 0) say("there is a new version; it is taken in " + base::duration_text(pause));
      due = steady_clock::now() + pause;
    }
    if (steady_clock::now() < *due) continue;
    due.reset();
    applied = wanted.files;
    const bool well = sync->replace(wanted.files);
    if (options.once) return well ? kDone : kFailed;
  } while (!interrupts.wait(kFileSyncPauseMs));
  return options.once ? kFailed : kDone;
}

Command file_sync_command() {
  return {"file sync", "Keep a directory equal to the cluster's files", &declare_file_sync, &run_file_sync};
}

}  // namespace hearsay::cli
