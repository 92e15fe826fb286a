#include "cli/sync/staged.h"

#include <utility>

#include "agent/handlers/orphans.h"
#include "base/duration_text.h"
#include "cli/kv/copy.h"
#include "cli/rollout/status.h"
#include "cli/sync/health.h"
#include "cli/sync/heartbeat.h"
#include "runtime/disk/file.h"
#include "runtime/net/clock.h"
#include "services/rollout/follower.h"
#include "services/rollout/records.h"

namespace hearsay::cli {
namespace {

using services::rollout::Follower;

constexpr int kStepPauseMs = 500;
constexpr std::chrono::minutes kWritingMax{10};
constexpr std::chrono::seconds kLastStepMax{2};
constexpr std::chrono::seconds kStuckPause{5};

Result<Files> values_of_version(const ApiClient& client, const StagedSource& source, const std::string& version) {
  const auto answer = client.call(api::kGetRolloutValues, {source.prefix, version}, kLong);
  if (!answer) return Failure(answer.error());
  return files_of(*answer);
}

class SyncedMachine final : public services::rollout::Machine {
 public:
  SyncedMachine(const ApiClient& client, SharedContact& contact, const StagedSource& source, DirSync& sync,
                const console::Interrupts& interrupts, StepRollout first, bool has_good_version)
      : client_(client),
        contact_(contact),
        source_(source),
        sync_(sync),
        interrupts_(interrupts),
        step_(std::move(first)),
        has_good_version_(has_good_version) {}

  bool has_files() const override { return !sync_.dir().present().empty(); }
  Result<void> save_memory(const std::string& memory) override {
    step_.memory = memory;
    if (auto opened = sync_.reopen_if_lost(); !opened) return opened;
    return disk::replace_file(memory_path(sync_), memory, "directory");
  }
  void log(const std::string& line) override { sync_.print_message(line); }

  Readiness prepare(const std::string& version, const RolloutTask& task) override {
    has_good_version_ = !task.good.empty();
    if (!source_.readiness) return {};
    const auto own = client_.call(api::kGetTags);
    if (!own) return {"it is waiting for " + own.error().cause};
    const Basis basis{task.good, task.untried_groups, own->tags};
    if (version == ready_ && basis == basis_of_last_) return last_;
    // The cause has numbers that change all the time, and each new text is gossiped.
    const auto now = std::chrono::steady_clock::now();
    if (last_.is_stuck && now - looked_at_ < kStuckPause) return last_;
    looked_at_ = now;
    const auto next = values_of_version(client_, source_, version);
    if (!next) return {next.error().cause};
    const auto before = values_of_version(client_, source_, task.good);
    last_ = source_.readiness(*next, before ? *before : Files{}, task.untried_groups);
    basis_of_last_ = basis;
    ready_ = last_.waits_for.empty() && !last_.is_excluded ? version : "";
    return last_;
  }

  bool lacks_part_of(const std::string& version) override {
    if (!source_.lacks_part) return false;
    const auto own = client_.call(api::kGetTags);
    if (!own || compared_ == std::pair(version, own->tags)) return false;
    const auto values = values_of_version(client_, source_, version);
    if (!values) return false;
    if (source_.lacks_part(*values, own->tags)) return true;
    compared_ = {version, own->tags};
    files_ = source_.find_files(*values);
    return false;
  }
  std::optional<RolloutFiles> files() const override { return files_; }

  Result<Applied> apply(const std::string& version, bool is_trial) override {
    const SyncHeartbeat heartbeat(client_, contact_, step_, sync_, is_trial ? Work::trial : Work::lasting);
    const auto values = values_of_version(client_, source_, version);
    if (!values) return Failure(values.error());
    const auto files = source_.prepare(*values);
    if (!files) return Failure(files.error());
    if (const auto error = sync_.validate_templates(*files); error && !is_to_blame(version, *error)) {
      if (std::exchange(awaited_, error->cause) != error->cause) sync_.publish_refusal(error->cause);
      return Failure(*error);
    }
    awaited_.clear();
    if (is_trial) log("it is this member's turn to try version " + version);
    const std::string before = sync_.dir().present();
    using enum DirSync::Attempt;
    sync_.replace_now(*files, !is_trial ? lasting : has_good_version_ ? trial : first_trial);
    compared_ = {};
    if (source_.find_files) files_ = source_.find_files(*values);
    if (interrupts_.wait(0)) return Applied::interrupted;
    if (heartbeat.has_lost_agent()) return Applied::unwatched;
    return sync_.dir().present() == before ? Applied::unchanged : Applied::changed;
  }
  void maybe_retry() override {
    if (const auto due = sync_.again(); !due || *due > std::chrono::steady_clock::now()) return;
    const SyncHeartbeat heartbeat(client_, contact_, step_, sync_);
    sync_.try_again();
  }
  std::string error() const override { return sync_.error(); }

  bool has_fallback() const override { return sync_.dir().has_fallback(); }
  void keep_as_fallback() override { sync_.dir().keep_as_fallback(); }
  void go_back() override {
    const SyncHeartbeat heartbeat(client_, contact_, step_, sync_);
    sync_.go_back();
  }

  // Renders the templates again. False: it has lost its agent during a trial.
  bool refresh(bool is_on_trial) {
    const SyncHeartbeat heartbeat(client_, contact_, step_, sync_, is_on_trial ? Work::trial : Work::lasting);
    sync_.refresh();
    return !heartbeat.has_lost_agent();
  }

 private:
  using Work = SyncHeartbeat::Work;
  // What the readiness for a version depends on.
  struct Basis {
    std::string good{};
    std::vector<std::string> untried_groups{};
    Tags tags{};
    bool operator==(const Basis&) const = default;
  };

  // Templates that have passed their stages only lack something, such as a service that is still to be registered.
  bool is_to_blame(const std::string& version, const Error& error) const {
    if (error.code == Errc::unreachable) return false;
    const auto rollout = ask_rollout_status(client_, source_.prefix);
    return !rollout || rollout->good != version;
  }

  const ApiClient& client_;
  SharedContact& contact_;
  const StagedSource& source_;
  DirSync& sync_;
  const console::Interrupts& interrupts_;
  StepRollout step_;                       // for heartbeats
  std::string ready_;                      // a version whose files have all arrived
  std::pair<std::string, Tags> compared_;  // a version that is whole with these tags
  std::string awaited_;                    // what the templates lack
  std::optional<RolloutFiles> files_;
  bool has_good_version_;
  Readiness last_;
  Basis basis_of_last_;
  std::chrono::steady_clock::time_point looked_at_{};
};

Result<RolloutTask> send_step(const ApiClient& client, const StepRollout& step, Duration patience) {
  constexpr std::chrono::milliseconds kMs{1};
  const api::RolloutStep plain{.prefix = step.prefix,
                               .stages = step.stages,
                               .soak_ms = step.soak / kMs,
                               .holder = step.holder,
                               .memory = step.memory,
                               .done = step.done,
                               .fault = step.fault,
                               .unhealthy = step.unhealthy,
                               .not_ready = step.not_ready,
                               .task_max_ms = step.task_max / kMs};
  api::RolloutStep full = plain;
  full.stopping = step.is_stopping;
  full.stuck = step.is_stuck;
  full.health_age_ms = step.health_age / kMs;
  full.prepared = step.prepared;
  full.excluded = step.is_excluded;
  full.unchanged = step.is_unchanged;
  full.keeps_fallback = step.keeps_fallback;
  full.gone_back = step.has_gone_back;
  full.health_pending_ms = step.health_pending / kMs;
  full.process = step.process;
  full.groups = step.groups;
  full.all_groups = step.all_groups;
  if (step.files) full.files = api::RolloutFiles{step.files->tagged, step.files->kept};
  auto task = client.call(api::kStepRollout, full, patience);
  // During an upgrade, the agent may still be of release 0.4, which refuses the further fields.
  if (!task && task.error().code == Errc::invalid_argument && !step.is_stopping)
    task = client.call(api::kStepRollout, plain, patience);
  if (!task) return Failure(task.error());
  return RolloutTask{task->id,   task->version,  task->trial,    task->memory,        task->next,
                     task->good, task->own_copy, task->fallback, task->untried_groups};
}

// Adds the health to the step. `is_first_run`: a service that is missing is a typing error. Later it may be missing
// because of the version.
Result<RolloutTask> ask_for_task(const ApiClient& client, StepRollout& step, const SyncOptions& options,
                                 SyncSupervisor& supervisor, bool is_first_run) {
  if (!options.healthy.empty()) {
    const auto local = client.call(api::kListInstances);
    if (!local) return Failure(local.error());
    const ServicesHealth health = health_of_services(options.healthy, local->instances);
    if (is_first_run && !health.unchecked.empty())
      return fail(Errc::not_found, "this agent has no service \"" + health.unchecked + "\" with a check",
                  "`hearsay service list` shows its services; register it first");
    if (supervisor.is_shutdown_to_blame(health.unhealthy))
      return fail(Errc::unreachable, "the machine is shutting down");
    step.unhealthy = health.unhealthy;
    step.health_age = health.age;
    step.health_pending = health.pending;
  }
  return send_step(client, step, std::chrono::seconds(5));
}

void warn_of_slow_checks(const ApiClient& client, const SyncOptions& options, Duration soak, DirSync& sync) {
  if (options.healthy.empty()) return;
  const auto local = client.call(api::kListInstances);
  if (!local) return;
  for (const std::string& warning : warnings_on_slow_checks(options.healthy, local->instances, soak))
    sync.print_message("warning: " + warning);
}

// Templates follow the cluster meanwhile. False: interrupted.
bool wait_for_next_step(Follower& follower, SyncedMachine& machine, const SyncOptions& options, const DirSync& sync,
                        const console::Interrupts& interrupts) {
  if (!options.templates) return !interrupts.wait(kStepPauseMs);
  const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(kStepPauseMs);
  while (std::chrono::steady_clock::now() < end) {
    if (interrupts.wait(int{DirSync::kRefreshPoll.count()})) return false;
    if (sync.is_refresh_due() && !machine.refresh(follower.is_on_trial()))
      follower.on_lost_agent(net::SystemClock().now().steady);
  }
  return true;
}

// A boot script that waits would otherwise show no sign of life, even if the turns are halted.
class RolloutNews {
 public:
  void maybe_print(const ApiClient& client, const StagedSource& source, DirSync& sync) {
    constexpr std::chrono::seconds kNewsPause{2};  // the status lists all members
    const auto now = std::chrono::steady_clock::now();
    if (now < next_look_) return;
    next_look_ = now + kNewsPause;
    const auto rollout = ask_rollout_status(client, source.prefix);
    if (!rollout || rollout->now.state == name_of(Rollout::State::done)) return;
    if (std::exchange(printed_, rollout->line) != rollout->line) sync.print_message(rollout->line);
  }

 private:
  std::string printed_;
  std::chrono::steady_clock::time_point next_look_{};
};

// With --once, it ends when the directory has its first files. Returns the exit status.
int take_part(const SyncOptions& options, StepRollout first, const StagedSource& source, DirSync& sync,
              const console::Interrupts& interrupts, Terminal& terminal) {
  first.prefix = source.prefix;
  first.holder = sync.path();
  first.task_max = 2 * sync.command_timeout() + kWritingMax;
  if (const auto error = fault_of(first)) return wrong_usage(terminal, source.command, *error);
  const auto client = ApiClient::create(options);
  if (!client) return report(terminal, source.command, client.error());
  if (const auto saved = disk::read_file(memory_path(sync))) first.memory = *saved;
  const auto memory = services::rollout::decode<services::rollout::Report>(first.memory);
  const bool has_run_before = !memory.stages.empty() && !memory.awaits_sync;
  if (!has_run_before || memory.is_unproven) sync.distrust_present();

  SharedContact contact;
  // It may continue a turn that an earlier process has prepared.
  SyncedMachine machine(*client, contact, source, sync, interrupts, first,
                        memory.fallback == services::rollout::kEmptyVersion);
  Follower follower(machine, first);
  net::SystemClock clock;
  bool has_begun = false;
  RolloutNews news;
  for (std::string told;;) {
    if (agent::inherits_orphans()) agent::reap_orphans();
    StepRollout step = follower.next_step();
    const auto task = ask_for_task(*client, step, options, sync.supervisor(), !has_run_before && !has_begun);
    contact.note(task);
    if (!task) {
      using Silence = Follower::Silence;
      const Silence why = task.error().code == Errc::refused ? Silence::refused : Silence::agent_away;
      follower.on_no_answer(clock.now().steady, why, contact.unanswered_for(), !step.unhealthy.empty());
      const bool is_passing = task.error().code == Errc::unreachable || task.error().code == Errc::timed_out;
      if (!is_passing && !has_begun) return report(terminal, source.command, task.error());
    }
    if (task && !has_begun) warn_of_slow_checks(*client, options, first.soak, sync);
    has_begun = has_begun || task;
    const Result<bool> has_worked = task ? follower.on_task(clock.now().steady, *task) : Failure(task.error());
    if (options.once && follower.has_fetched()) {
      static_cast<void>(send_step(*client, follower.hand_over(), kLastStepMax));
      sync.print_message("start the sync with --stages within " + base::duration_text(first.task_max) +
                         ", or the rollout halts, because nobody watches these files");
      return kDone;
    }
    if (options.once) news.maybe_print(*client, source, sync);
    const std::string error = has_worked ? "" : describe(has_worked.error());
    if (!error.empty() && error != told) sync.print_message("waiting: " + error);
    told = error;
    sync.tell_ready();
    const bool has_more_to_do = has_worked && *has_worked;
    if (has_more_to_do ? interrupts.wait(0) : !wait_for_next_step(follower, machine, options, sync, interrupts))
      break;
  }
  if (has_begun) {
    static_cast<void>(send_step(*client, follower.last_step(), kLastStepMax));
    const bool was_on_trial = follower.is_on_trial();
    follower.finish();
    if (was_on_trial && !follower.is_on_trial() && !machine.error().empty())
      return report(
          terminal, source.command,
          {Errc::wrong_state,
           "the earlier files are back, but the service may still run the version on trial: " + machine.error(),
           "reload the service, or start this sync again"});
  }
  if (!options.once) return kDone;
  return report(terminal, source.command, {Errc::wrong_state, "interrupted; the directory has no files yet", ""});
}

}  // namespace

std::string memory_path(const DirSync& sync) { return sync.path() + "/..rollout"; }

Files files_of(const api::RolloutValues& answer) {
  Files values;
  for (const auto& [name, value] : answer.values) values[name] = value_of(value);
  return values;
}

int run_staged(const SyncOptions& options, const StagedSource& source, DirSync& sync,
               const console::Interrupts& interrupts, Terminal& terminal) {
  const auto soak = base::parse_duration(options.soak);
  if (!soak)
    return wrong_usage(terminal, source.command, "\"" + options.soak + "\" is not a duration",
                       "write for example --soak 30s");
  const std::string process = std::to_string(std::chrono::system_clock::now().time_since_epoch().count());
  return take_part(options,
                   {.prefix = "", .stages = options.stages.value_or(""), .soak = *soak, .process = process}, source,
                   sync, interrupts, terminal);
}

int fetch_in_turn(const SyncOptions& options, const std::string& stages, const StagedSource& source, DirSync& sync,
                  const console::Interrupts& interrupts, Terminal& terminal) {
  // This only limits the retries of its commands. The sync that follows has the real soak.
  constexpr Duration kSoak = std::chrono::seconds(30);
  return take_part(options, {.prefix = "", .stages = stages.empty() ? "1" : stages, .soak = kSoak}, source, sync,
                   interrupts, terminal);
}

}  // namespace hearsay::cli
