// `hearsay snapshot save` and `hearsay snapshot inspect`.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <thread>

#include "api/text.h"
#include "base/listed.h"
#include "cli/client/incomplete.h"
#include "cli/file/client.h"
#include "cli/snapshot/contents.h"
#include "cli/snapshot/rollouts.h"
#include "cli/snapshot/summary.h"
#include "runtime/transfer/local_file.h"

namespace hearsay::cli {
namespace {

struct SnapshotOptions : ClientOptions {
  std::string file;
  bool skips_missing_files = false;
};

void declare_snapshot_save(CLI::App& app, SnapshotOptions& options) {
  add_client_options(app, options);
  app.add_option("FILE", options.file, "it is replaced once the snapshot is whole; - is standard output")
      ->required()
      ->type_name("");
  app.add_flag("--skip-missing-files", options.skips_missing_files,
               "leave out the contents of large files that this agent does not hold");
}

// A write or a halt that somebody was just told of may still be on its way to this agent.
void catch_up_with_members(const ApiClient& client, Terminal& terminal) {
  constexpr std::size_t kComparedMax = 3;
  const auto status = client.call(api::kGetKvStatus, {.timeout = std::chrono::seconds(2)});
  if (!status) return;  // reading the store will say why
  std::vector<std::string> differing = status->holders.counts.value_or(api::WaitCounts{}).missing;
  differing.resize(std::min(differing.size(), kComparedMax));
  for (const std::string& member : differing) {
    if (const auto compared = client.call(api::kRepairKv, {member}); !compared)
      terminal.err(
          printable("warning: " + member + " may have writes that this agent lacks: " + compared.error().cause) +
          "\n");
  }
  if (status->failed > 0) {
    terminal.err("warning: " + counted(status->failed, "member has", "members have") +
                 " failed, and what was written only there is not in the snapshot\n");
  }
}

// The copy of a large good version takes several writes.
Result<StoreCopy> read_settled_store(const ApiClient& client) {
  for (int attempts_left = 3;; --attempts_left) {
    auto store = read_store(client);
    if (!store || attempts_left == 0 || std::ranges::all_of(rollouts_in(*store), &SavedRollout::has_good_keys))
      return store;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

Result<Snapshot> take_snapshot(const ApiClient& client, const SnapshotOptions& options) {
  auto store = read_settled_store(client);
  if (!store) return Failure(store.error());
  // A nightly job on a wiped cluster would replace the backup that is needed now.
  if (store->empty() && ::access(options.file.c_str(), F_OK) == 0)
    return fail(Errc::wrong_state, "the cluster has no keys, so " + options.file + " is not replaced",
                "if that is right, name a new file");
  Snapshot snapshot{api::time_text(api::wall_now()), *std::move(store)};
  for (const auto& [id, file] : files_announced_in(snapshot.store)) {
    const auto is_held = agent_holds(client, file);
    if (!is_held) return Failure(is_held.error());
    if (*is_held) snapshot.content_bytes[id] = file.size;
  }
  const auto missing = files_missing_in(snapshot);
  if (missing.empty() || options.skips_missing_files) return snapshot;
  return fail(Errc::not_found, "this agent does not hold " + base::listed(missing) + ", so nothing was saved",
              "`hearsay file list` says why; save on a member that has all files, or add --skip-missing-files");
}

Result<void> write_snapshot(const ApiClient& client, const Snapshot& snapshot, SnapshotWriter writer,
                            Terminal& terminal) {
  if (auto begun = writer.begin(snapshot); !begun) return begun;
  const console::Interrupts interrupts;
  console::Progress progress(terminal);
  const auto total = static_cast<double>(snapshot.all_content_bytes());
  double done = 0;
  for (const auto& [id, file] : files_announced_in(snapshot.store)) {
    if (!snapshot.content_bytes.contains(id)) continue;
    const auto fetched = fetch_contents(client, file, interrupts, [&](std::string_view part) {
      done += static_cast<double>(part.size());
      progress.show("saving files", done / total);
      return writer.add(part);
    });
    if (!fetched) return fail(fetched.error().code, file.name + ": " + fetched.error().cause, fetched.error().cure);
  }
  return writer.finish();
}

Result<void> save_snapshot_file(const ApiClient& client, const Snapshot& snapshot, const std::string& path,
                                Terminal& terminal) {
  if (path == "-") return write_snapshot(client, snapshot, {STDOUT_FILENO, "to standard output"}, terminal);
  auto file = transfer::Destination::open(path, snapshot.all_content_bytes());
  if (!file && file.error().code == Errc::invalid_argument)
    return fail(Errc::invalid_argument, file.error().cause, "name a file, or - for standard output");
  if (!file) return Failure(file.error());
  if (auto written = write_snapshot(client, snapshot, {(*file)->fd(), path}, terminal); !written) return written;
  return (*file)->commit(0600);  // values are often secret
}

int print_snapshot(const Snapshot& snapshot, bool as_json, Terminal& terminal) {
  if (as_json) return print_json(terminal, snapshot_json(snapshot));
  terminal.out(snapshot_text(snapshot, terminal));
  return kDone;
}

int run_snapshot_save(const ApiClient& client, const SnapshotOptions& options, Terminal& terminal) {
  if (options.file == "-" && ::isatty(STDOUT_FILENO) != 0)
    return wrong_usage(terminal, "snapshot save", "standard output is a terminal", "name a file, or add a pipe");
  catch_up_with_members(client, terminal);
  const auto snapshot = take_snapshot(client, options);
  if (!snapshot) return report(terminal, "snapshot save", snapshot.error());
  warn_if_alone(client, terminal);
  if (const auto saved = save_snapshot_file(client, *snapshot, options.file, terminal); !saved)
    return report(terminal, "snapshot save", saved.error());
  Terminal for_summary = terminal;
  if (options.file == "-") for_summary.out = terminal.err;
  return print_snapshot(*snapshot, options.json, for_summary);
}

void declare_snapshot_inspect(CLI::App& app, SnapshotOptions& options) {
  add_output_options(app, options);
  app.add_option("FILE", options.file, "from `hearsay snapshot save`")->required()->type_name("");
}

int run_snapshot_inspect(const SnapshotOptions& options, Terminal& terminal) {
  const auto reader = open_snapshot(options.file, terminal);
  if (!reader) return report(terminal, "snapshot inspect", reader.error());
  return print_snapshot(reader->snapshot(), options.json, terminal);
}

}  // namespace

Command snapshot_save_command() {
  return {"snapshot save", "Save all keys, files and rollouts to a file", &declare_snapshot_save,
          &run_snapshot_save};
}
Command snapshot_inspect_command() {
  return {"snapshot inspect", "Verify a snapshot, and show what it holds", &declare_snapshot_inspect,
          &run_snapshot_inspect};
}

}  // namespace hearsay::cli
