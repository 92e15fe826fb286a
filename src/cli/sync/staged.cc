#include "cli/sync/staged.h"

#include <utility>

#include "agent/handlers/orphans.h"
#include "agent/text.h"
#include "cli/kv/copy.h"
#include "hearsay/catalogue.h"
#include "hearsay/rollouts.h"
#include "runtime/disk/file.h"

namespace hearsay::cli {
namespace {

constexpr int kStepPauseMs = 500;
constexpr std::chrono::minutes kWritingMax{10};

class StagedSync {
 public:
  StagedSync(const ApiClient& client, const SyncOptions& options, const StagedSource& source, DirSync& sync,
             Duration soak)
      : client_(client),
        options_(options),
        source_(source),
        sync_(sync),
        step_{source.prefix, *options.stages, soak / std::chrono::milliseconds(1), sync.path()} {
    step_.task_max_ms = (2 * sync.command_timeout() + kWritingMax) / std::chrono::milliseconds(1);
    if (const auto saved = disk::read_file(memory_path())) step_.memory = *saved;
  }

  bool has_begun() const { return has_begun_; }
  // The agent does not answer, perhaps because of the version.
  void on_no_answer() {
    if (!step_.fault.empty()) go_back_alone();
  }

  // True: it has applied a version, so the next step should follow at once.
  Result<bool> step() {
    if (auto read = read_health(); !read) return Failure(read.error());
    if (tried_.empty()) step_.fault = sync_.fault();
    step_.not_ready = source_.not_ready();
    const auto task = client_.call(api::kStepRollout, step_);
    if (!task) return Failure(task.error());
    has_begun_ = true;
    if (std::exchange(step_.memory, task->memory) != task->memory || !saved_)
      saved_ = disk::replace_file(memory_path(), step_.memory, "directory");
    if (task->version.empty()) go_back_alone();
    if (task->id.empty()) return false;
    if (task->id == step_.done) {
      if (!task->trial && on_trial_) {
        good_ = *std::exchange(on_trial_, std::nullopt);
        tried_.clear();
      }
      if (!task->trial && sync_.again() && *sync_.again() <= std::chrono::steady_clock::now()) sync_.try_again();
      return false;
    }
    const auto version = client_.call(api::kGetRolloutValues, {step_.prefix, task->version}, kLong);
    if (!version && !task->trial && task->version != tried_) go_back_alone();
    if (!version) return Failure(version.error());
    Files values;
    for (const auto& [name, value] : version->values) values[name] = value_of(value);
    const auto files = source_.prepare(std::move(values));
    if (!files) return Failure(files.error());
    if (files->empty() && !task->trial) {  // a directory is never emptied
      go_back_alone();
      if (on_trial_)
        return fail(Errc::not_found, "the last good version has no file for this member, so it cannot go back");
    }
    if (!saved_) sync_.complain(describe(saved_.error()));
    if (task->trial) sync_.complain("it is this member's turn to try version " + task->version);
    if (!task->trial && !tried_.empty() && tried_ != task->version)
      sync_.complain("going back to version " + task->version);
    tried_ = task->trial ? task->version : "";
    sync_.replace_now(*files, !task->trial);
    step_.done = task->id;
    step_.fault = sync_.fault();
    on_trial_ = task->trial ? std::optional(*files) : std::nullopt;
    if (!task->trial && !files->empty()) good_ = *files;
    return true;
  }

 private:
  std::string memory_path() const { return sync_.path() + "/..rollout"; }

  // For when the agent cannot give the last good version.
  void go_back_alone() {
    if (good_.empty() || !std::exchange(on_trial_, std::nullopt)) return;
    sync_.complain("going back to the files from before version " + tried_);
    sync_.replace_now(good_, false);
    if (step_.fault.empty()) step_.done.clear();
  }

  Result<void> read_health() {
    step_.unhealthy.clear();
    if (options_.healthy.empty()) return {};
    const auto local = client_.call(api::kListInstances);
    if (!local) return Failure(local.error());
    for (const std::string& service : options_.healthy) {
      bool is_checked = false;
      for (const api::LocalInstance& one : local->instances) {
        if (service_key(one.service) != service_key(service)) continue;
        for (const api::LocalCheck& check : one.checks) {
          if (check.kind == "maintenance") continue;
          is_checked = true;
          if (check.health != "passing")
            step_.unhealthy = service + " is " + check.health + " (" +
                              check.output.substr(0, std::min<std::size_t>(check.output.find('\n'), 200)) + ")";
        }
      }
      if (is_checked) continue;
      // After a restart, the service may be missing because of the version, which must then be taken back.
      if (step_.memory.empty())
        return fail(Errc::not_found, "this agent has no service \"" + service + "\" with a check",
                    "`hearsay service list` shows its services; register it first");
      step_.unhealthy = service + " is not registered with a check";
      if (!has_begun_) sync_.complain(step_.unhealthy + ", so no new version can pass here");
    }
    return {};
  }

  const ApiClient& client_;
  const SyncOptions& options_;
  const StagedSource& source_;
  DirSync& sync_;
  api::RolloutStep step_;
  Result<void> saved_;
  std::string tried_;              // the version of the last task, if that was a trial
  std::optional<Files> on_trial_;  // its files, while the directory may have them
  Files good_;
  bool has_begun_ = false;
};

}  // namespace

int run_staged(const SyncOptions& options, const StagedSource& source, DirSync& sync,
               const console::Interrupts& interrupts, Terminal& terminal) {
  const auto soak = agent::parse_duration(options.soak);
  if (!soak)
    return wrong_usage(terminal, source.command, "\"" + options.soak + "\" is not a duration",
                       "write for example --soak 30s");
  if (const auto fault = fault_of(StepRollout{source.prefix, *options.stages, *soak}))
    return wrong_usage(terminal, source.command, *fault);
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, source.command, client.error());
  StagedSync staged(*client, options, source, sync, *soak);
  for (std::string told;;) {
    if (agent::inherits_orphans()) agent::reap_orphans();
    const auto has_applied = staged.step();
    const std::string trouble = has_applied ? "" : describe(has_applied.error());
    const bool may_pass =
        has_applied || has_applied.error().code == Errc::unreachable || has_applied.error().code == Errc::timed_out;
    if (!may_pass && !staged.has_begun()) return report(terminal, source.command, has_applied.error());
    if (std::exchange(told, trouble) != trouble && !trouble.empty()) sync.complain("waiting: " + trouble);
    if (!has_applied) staged.on_no_answer();
    if (interrupts.wait(has_applied && *has_applied ? 0 : kStepPauseMs)) return kDone;
  }
}

}  // namespace hearsay::cli
