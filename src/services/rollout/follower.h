// The decisions of a sync with --stages: when it applies a version, when it goes back, and what it tells its agent.
// It runs outside the node, in `hearsay kv sync` and in the simulator, which both give it a Machine.
//
// Invariants: it begins no trial that it could not save. Going back needs neither the agent nor room on the disk.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "hearsay/rollouts.h"

namespace hearsay::services::rollout {

struct Report;

class Machine {
 public:
  virtual ~Machine() = default;

  virtual bool has_files() const = 0;
  virtual Result<void> save_memory(const std::string& memory) = 0;
  virtual void log(const std::string& line) = 0;

  struct Readiness {
    std::string waits_for{};  // empty: the version can be applied
    bool is_stuck = false;
    bool is_excluded = false;
    std::vector<std::string> groups{};  // see StepRollout::groups
    std::vector<std::string> all_groups{};
  };
  // `task` is the last one, which names the last good version and its untried groups.
  virtual Readiness prepare(const std::string& version, const RolloutTask& task) = 0;

  // Whether a file of this version is for the machine by its present tags, and is not there.
  virtual bool lacks_part_of(const std::string& /*version*/) { return false; }
  // See StepRollout::files.
  virtual std::optional<RolloutFiles> files() const { return std::nullopt; }

  // `unwatched`: its agent was away for kStepMax during a trial, so the commands were ended.
  enum class Applied : std::uint8_t { changed, unchanged, interrupted, unwatched };
  // Gives the version to the machine's programs; error() has the result. Errors: it could not begin.
  virtual Result<Applied> apply(const std::string& version, bool is_trial) = 0;
  // Repeats what has failed in apply(), if that is due.
  virtual void maybe_retry() = 0;
  // What has failed in the last apply() or go_back(); empty: nothing.
  virtual std::string error() const = 0;

  virtual bool has_fallback() const = 0;
  // The present files become the fallback, also for later processes.
  virtual void keep_as_fallback() = 0;
  // REQUIRES: has_fallback().
  virtual void go_back() = 0;
};

// What a boot script that wants the last good version does with a machine that may have files.
enum class BootCourse : std::uint8_t {
  fetch,        // no sync with stages has run here, so there is nothing that a turn would protect
  go_back,      // to its fallback, if it has left that; its sync takes any other version in its turn
  start_again,  // the same, but that fallback is an empty directory, so it then needs files like a new machine
  keep,         // it has passed with the last good version, which is not yet its fallback
};
// `good`: the last good version; empty: it is not known.
BootCourse boot_course(const std::string& memory, const std::string& prefix, const std::string& good);
std::string memory_after_going_back(const std::string& memory);
// The memory of a machine after a boot script has fetched the last good version.
std::string memory_after_fetch(const std::string& memory, const std::string& prefix, const std::string& version);

// Whether the commands of this task must be ended if its agent stays away.
bool needs_agent(const RolloutTask& task);

class Follower {
 public:
  // `first` has the settings, and the saved memory.
  Follower(Machine& machine, StepRollout first);

  // The caller adds the health.
  StepRollout next_step();
  // True: it has done the task, so the next step should follow at once. Errors: those of Machine::apply.
  Result<bool> on_task(Time now, const RolloutTask& task);
  enum class Silence : std::uint8_t { agent_away, refused };
  // `waited`: since the last answer to a step or a heartbeat. The agent may hang, or have ended during a command.
  // `is_unhealthy`: as that step has said.
  void on_no_answer(Time now, Silence why = Silence::agent_away, Duration waited = {}, bool is_unhealthy = false);
  // The machine has noticed by itself that the agent has been away for kStepMax.
  void on_lost_agent(Time now);
  // The machine may have a version that it must take back without its agent.
  bool is_on_trial() const { return !on_trial_.empty() && machine_.has_fallback(); }

  // The process was told to end. Returns its last step, which needs no answer. finish() follows.
  StepRollout last_step();
  void finish();

  // A boot script that needs a turn runs the same loop, without StepRollout::process, until it has its files.
  bool has_fetched() const;
  // Its last step. The machine's sync then continues the trial, and watches the service.
  StepRollout hand_over();

 private:
  void save(const std::string& memory);
  void log_news(const std::string& memory);
  void maybe_keep(const RolloutTask& task);
  void maybe_keep_failed_files(const RolloutTask& task);
  bool needs_turn_for_new_part(const RolloutTask& task, const Report& report);
  bool has_applied_any(const RolloutTask& task, const Report& report) const;
  bool maybe_ask_for_turn(const RolloutTask& task);
  bool stay_without_new_part(Time now, const RolloutTask& task);
  bool has_changed_groups(const RolloutTask& task, const Report& report);
  void give_up_turn(Report report);
  Result<bool> perform(Time now, const RolloutTask& task);
  Result<bool> fail_to_begin(Time now, const Error& error);
  void return_to_own_copy(Time now, const RolloutTask& task);
  void leave_trial();

  Machine& machine_;
  StepRollout step_;
  RolloutTask task_;
  std::string save_error_;     // why the memory is not on the disk
  std::string held_;           // the version that the machine has; empty: not known
  std::string kept_;           // the version that this process has made the fallback
  std::string own_copy_;       // the same, but it stays while the machine has another one
  std::string on_trial_;       // a version that the machine may have in place of its fallback
  std::string restored_;       // a version that the machine has just gone back to
  std::string own_copy_task_;  // a task that was done with that copy, because apply() failed
  std::string begin_error_;    // why the present task could not begin
  Time failing_to_begin_since_ = kNever;
  bool is_begin_overdue_ = false;
  Time silent_since_ = kNever;  // the agent
  Time retry_at_{};
};

}  // namespace hearsay::services::rollout
