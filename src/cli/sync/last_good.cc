#include "cli/sync/last_good.h"

#include <algorithm>

#include "cli/rollout/status.h"
#include "runtime/disk/file.h"
#include "services/rollout/records.h"

namespace hearsay::cli {
namespace {

constexpr int kLastGoodPauseMs = 500;
constexpr std::chrono::seconds kStuckMax{30};
constexpr std::chrono::minutes kDownloadMax{30};
constexpr const char* kKeepsFiles =
    "the directory keeps its files; its sync with --stages takes new versions in its turn";

struct LastGood {
  Files values{};
  bool needs_turn = false;  // this member is in an untried group
  std::string stages{};
  std::string version() const { return services::rollout::version_of({values.begin(), values.end()}); }
};

Outcome<api::RolloutValues> ask_for_last_good(const ApiClient& client, const StagedSource& source) {
  return client.call(api::kGetRolloutValues, {source.prefix, std::string(kLastGoodVersion)}, kLong);
}

bool is_first_version_unproven(const ApiClient& client, const StagedSource& source) {
  const auto rollout = ask_rollout_status(client, source.prefix);
  return rollout && rollout->good.empty() && rollout->cause != name_of(Rollout::Cause::incomplete);
}

// Waits for the agent to be complete, and for the contents of files.
Result<LastGood> await_last_good(const ApiClient& client, const StagedSource& source, DirSync& sync,
                                 const console::Interrupts& interrupts) {
  const auto began = std::chrono::steady_clock::now();
  std::string told;
  do {
    const auto ready = client.call(api::kGetReadiness);
    const auto answer = ask_for_last_good(client, source);
    const bool is_complete = ready && ready->incomplete.empty();
    if (!answer && (is_complete || answer.error().code != Errc::not_found)) return Failure(answer.error());
    LastGood good;
    Readiness readiness{"the agent has not joined its cluster, or is still getting its keys", true};
    if (answer) {
      good = {.values = files_of(*answer), .stages = answer->stages};
      const std::vector<std::string>& untried = answer->untried_groups;
      readiness = source.readiness ? source.readiness(good.values, good.values, untried) : Readiness{};
      good.needs_turn = std::ranges::find_first_of(readiness.groups, untried) != readiness.groups.end();
      if (good.needs_turn) readiness = {};  // the rollout waits for the contents, or brings a newer version
    }
    if (ready && !ready->incomplete.empty()) readiness = {ready->incomplete, true};
    if (readiness.waits_for.empty()) return good;
    if (std::chrono::steady_clock::now() - began > (readiness.is_stuck ? kStuckMax : kDownloadMax))
      return fail(Errc::timed_out, readiness.waits_for, "try again later");
    if (told != readiness.waits_for) sync.print_message(readiness.waits_for);
    told = readiness.waits_for;
  } while (!interrupts.wait(kLastGoodPauseMs));
  return fail(Errc::wrong_state, "interrupted; the directory stays as it is");
}

// The files are in place, so a failure is only reported.
void save_after_boot(DirSync& sync, const std::string& memory) {
  if (const auto written = disk::replace_file(memory_path(sync), memory, "directory"); !written)
    sync.print_message(describe(written.error()));
}

// A boot script runs at every start, also on members that are late, skipped or held back by a halt. None: the
// directory has no files of a sync with --stages.
std::optional<int> maybe_keep_staged_files(const ApiClient& client, const StagedSource& source, DirSync& sync) {
  using services::rollout::BootCourse;
  const auto saved = disk::read_file(memory_path(sync));
  if (!saved || !sync.dir().has_fallback()) return std::nullopt;
  const auto answer = ask_for_last_good(client, source);
  const std::string good = answer ? LastGood{files_of(*answer)}.version() : "";
  const BootCourse course = services::rollout::boot_course(*saved, source.prefix, good);
  if (course == BootCourse::fetch) return std::nullopt;
  if (course == BootCourse::keep) sync.dir().keep_as_fallback();
  const bool goes_back = !sync.dir().is_at_fallback();
  if (course == BootCourse::start_again && !goes_back) return std::nullopt;
  sync.print_message(goes_back ? "going back to the files from before the version that was being tried"
                               : kKeepsFiles);
  // This also restores names that somebody has deleted.
  sync.go_back();
  if (goes_back && sync.dir().is_at_fallback())
    save_after_boot(sync, services::rollout::memory_after_going_back(*saved));
  if (!sync.error().empty()) return kFailed;
  return course == BootCourse::start_again ? std::nullopt : std::optional(kDone);
}

}  // namespace

int fetch_last_good(const SyncOptions& options, const StagedSource& source, DirSync& sync,
                    const console::Interrupts& interrupts, Terminal& terminal) {
  if (const auto error = fault_of(StepRollout{source.prefix, "1"}))
    return wrong_usage(terminal, source.command, *error);
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, source.command, client.error());
  if (const auto status = maybe_keep_staged_files(*client, source, sync)) return *status;
  const auto good = await_last_good(*client, source, sync, interrupts);
  if (!interrupts.wait(0) && !sync.dir().present().empty() && is_first_version_unproven(*client, source)) {
    sync.print_message(
        "no version has succeeded yet (see `hearsay rollout status`), so the directory keeps its files");
    return kDone;
  }
  if (!good) return report(terminal, source.command, good.error());
  if (good->needs_turn && sync.dir().present_files().empty())
    return fetch_in_turn(options, good->stages, source, sync, interrupts, terminal);
  if (good->needs_turn) {
    sync.print_message(kKeepsFiles);
    return kDone;
  }
  const auto files = source.prepare(good->values);
  if (!files) return report(terminal, source.command, files.error());
  if (!sync.replace(*files)) return kFailed;
  // A sync with --stages continues from here.
  sync.dir().keep_as_fallback();
  const auto saved = disk::read_file(memory_path(sync));
  const std::string memory =
      services::rollout::memory_after_fetch(saved ? *saved : "", source.prefix, good->version());
  if (!saved || *saved != memory) save_after_boot(sync, memory);
  return kDone;
}

}  // namespace hearsay::cli
