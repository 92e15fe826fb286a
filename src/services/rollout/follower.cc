#include "services/rollout/follower.h"

#include <algorithm>
#include <utility>

#include "services/rollout/groups.h"
#include "services/rollout/session.h"

namespace hearsay::services::rollout {
namespace {

constexpr Duration kBootRetryPause = std::chrono::seconds(5);

// It is a trial, but its commands may be repeated, because the machine may still be booting.
bool is_first_turn(const RolloutTask& task) {
  return task.fallback == kEmptyVersion && task.version != kEmptyVersion;
}

// The commands of a first version may be repeated, but it does not replace earlier files before it has passed.
bool may_be_taken_back(const RolloutTask& task) {
  return needs_agent(task) || (task.fallback == kLocalVersion && task.version != kLocalVersion);
}

}  // namespace

bool needs_agent(const RolloutTask& task) { return task.is_trial || is_first_turn(task); }

BootCourse boot_course(const std::string& memory, const std::string& prefix, const std::string& good) {
  const Report report = decode<Report>(memory);
  if (report.prefix != prefix || report.stages.empty()) return BootCourse::fetch;
  const bool has_passed_good = !good.empty() && report.has == good && report.passed == good;
  if (has_passed_good) return BootCourse::keep;
  return report.fallback == kEmptyVersion ? BootCourse::start_again : BootCourse::go_back;
}

std::string memory_after_going_back(const std::string& memory) {
  Report report = decode<Report>(memory);
  if (report.awaits_sync) interrupt_trial(report);  // the version may be rebooting the machine
  report.has = report.fallback;
  return encode(report);
}

std::string memory_after_fetch(const std::string& memory, const std::string& prefix, const std::string& version) {
  Report report = decode<Report>(memory);
  if (report.prefix != prefix) report = {.prefix = prefix, .format = kReportFormat};
  report.has = version;
  // It has yet to show that it is healthy with that version.
  if (!report.fallback.empty() && report.fallback != version) {
    report.fallback = version;
    report.is_unproven = true;
  }
  return encode(report);
}

Follower::Follower(Machine& machine, StepRollout first) : machine_(machine), step_(std::move(first)) {
  step_.keeps_fallback = true;
  step_.has_gone_back = false;  // it says that in its memory, which it must save anyway
  if (decode<Report>(step_.memory).prefix != step_.prefix && machine.has_files())
    step_.memory =
        encode(Report{.prefix = step_.prefix, .has = std::string(kLocalVersion), .format = kReportFormat});
  Report saved = decode<Report>(step_.memory);
  // To its agent, a sync that the version kills again and again would only seem busy.
  if (saved.phase == Phase::applying && saved.format >= kReportFormat && !saved.awaits_sync) {
    restart_trial_after_crash(saved);
    saved.is_edited = true;
    step_.memory = encode(saved);
  }
  held_ = saved.has;
  if (saved.has.empty() || saved.has != saved.fallback) on_trial_ = saved.tried;
  const bool is_at_rest = on_trial_.empty() && saved.phase == Phase::waiting;
  if (is_at_rest && machine.has_files() && !machine.has_fallback()) machine.keep_as_fallback();
}

StepRollout Follower::next_step() {
  Machine::Readiness readiness;
  // The next version comes first, because it may replace one that cannot be had.
  const bool reports_task = task_.next.empty() && !begin_error_.empty();
  step_.prepared = reports_task ? task_.version : task_.next;
  if (!step_.prepared->empty()) readiness = machine_.prepare(*step_.prepared, task_);
  step_.groups = readiness.groups;
  step_.all_groups = readiness.all_groups;
  step_.files = machine_.files();
  if (reports_task && readiness.waits_for.empty())
    readiness = {.waits_for = begin_error_, .is_stuck = is_begin_overdue_};
  // After a crash, it would not know that it has to go back.
  if (!save_error_.empty())
    readiness = {.waits_for = save_error_, .is_stuck = true, .is_excluded = readiness.is_excluded};
  step_.not_ready = readiness.waits_for;
  step_.is_stuck = readiness.is_stuck;
  step_.is_excluded = readiness.is_excluded;
  return step_;
}

void Follower::save(const std::string& memory) {
  if (memory == step_.memory && save_error_.empty()) return;
  step_.memory = memory;
  const auto saved = machine_.save_memory(memory);
  if (!saved && save_error_.empty()) machine_.log(describe(saved.error()));
  save_error_ = saved ? "" : saved.error().cause;
}

void Follower::log_news(const std::string& memory) {
  if (memory == step_.memory) return;
  const Report before = decode<Report>(step_.memory);
  const Report report = decode<Report>(memory);
  if (report.phase == Phase::failed && before.phase != Phase::failed)
    machine_.log("version " + report.tried + " has failed here: " + report.note);
  if (report.fallback == kEmptyVersion && before.fallback != kEmptyVersion)
    machine_.log(
        "the last good version has a change for some members (--tag) that has passed on none yet, so "
        "their new machines take turns; see `hearsay rollout status`");
}

// The agent names the fallback with every task. So a version that has become the good one is kept even if the
// next trial begins in the same step.
void Follower::maybe_keep(const RolloutTask& task) {
  // No version has worked here. Its files are no better, but it can drop a later change by going back to them.
  const bool waits_with_failed_files = task.id.empty() && task.version == kLocalVersion && !machine_.has_fallback();
  if (waits_with_failed_files && machine_.has_files()) held_ = kLocalVersion;
  const bool is_settled = !may_be_taken_back(task) && !task.id.empty() && held_ == task.version;
  if (held_.empty() || !(is_settled || held_ == task.fallback)) return;
  if (kept_ != held_ || !machine_.has_fallback()) machine_.keep_as_fallback();
  kept_ = own_copy_ = held_;
  on_trial_.clear();
}

// The commands have never worked with its fallback, so it has not kept that. A trial must still be undone.
void Follower::maybe_keep_failed_files(const RolloutTask& task) {
  const bool has_files_of_fallback = !task.fallback.empty() && (on_trial_.empty() || on_trial_ == task.fallback);
  if (has_files_of_fallback && machine_.has_files() && !machine_.has_fallback()) machine_.keep_as_fallback();
}

Result<bool> Follower::on_task(Time now, const RolloutTask& task) {
  silent_since_ = kNever;
  if (task.id != task_.id || task.id == step_.done) failing_to_begin_since_ = kNever;
  begin_error_.clear();
  task_ = task;
  maybe_keep(task);
  log_news(task.memory);
  save(task.memory);
  if (!task.is_trial && task.version != on_trial_) leave_trial();
  if (task.id.empty() || maybe_ask_for_turn(task)) return false;
  if (task.id != step_.done) return perform(now, task);
  if (task.is_trial) return false;
  if (task.is_own_copy || task.id == own_copy_task_) {
    if (!step_.fault.empty() && now >= retry_at_) return_to_own_copy(now, task);
    return false;
  }
  // The machine's own pauses grow, so a halt could rest on a failure that is long over.
  if (!step_.fault.empty() && decode<Report>(task.memory).phase == Phase::applying)
    return now < retry_at_ ? Result<bool>(false) : perform(now, task);
  machine_.maybe_retry();
  step_.fault = machine_.error();
  held_ = step_.fault.empty() ? task.version : "";
  return false;
}

// With other tags, the same version can mean other files. A task for the version that the member goes back to would
// then bring them in, and nothing would take them back.
bool Follower::needs_turn_for_new_part(const RolloutTask& task, const Report& report) {
  const bool is_turn_with_way_back = needs_agent(task) && task.version != task.fallback;
  if (is_turn_with_way_back || task.version != task.good) return false;
  const bool is_taking_first_files = report.is_new && report.phase == Phase::applying;
  if (has_applied_any(task, report) && !is_taking_first_files) return machine_.lacks_part_of(task.version);
  // A new machine needs no turn for files that have passed elsewhere.
  if (task.untried_groups.empty() || !machine_.lacks_part_of(task.version)) return false;
  const auto is_untried = [&](const std::string& group) {
    return std::ranges::contains(task.untried_groups, group);
  };
  return std::ranges::any_of(machine_.prepare(task.version, task).groups, is_untried);
}

bool Follower::has_applied_any(const RolloutTask& task, const Report& report) const {
  return machine_.has_fallback() || held_ == task.version || (machine_.has_files() && report.tried == task.version);
}

// The member becomes a late one, whose fallback is the files that it has.
bool Follower::maybe_ask_for_turn(const RolloutTask& task) {
  Report report = decode<Report>(task.memory);
  // In a soak it applies nothing, and after a failure it gets no turn.
  const bool can_ask =
      report.phase == Phase::waiting || report.phase == Phase::announced || report.phase == Phase::applying;
  if (!can_ask || !needs_turn_for_new_part(task, report)) return false;
  const bool is_new_machine = !machine_.has_files() && !has_applied_any(task, report);
  if (machine_.has_files() && !machine_.has_fallback()) machine_.keep_as_fallback();
  apply_event(report, Event::withdrawal);
  report.has = report.fallback = is_new_machine ? kEmptyVersion : kPartialVersion;
  held_ = is_new_machine ? "" : kPartialVersion;
  report.tried = report.passed = report.excluded = step_.done = step_.fault = on_trial_ = "";
  report.is_edited = true;
  save(encode(report));
  return true;
}

// It asks for that turn when the halt is over. Returns whether it has done the task.
bool Follower::stay_without_new_part(Time now, const RolloutTask& task) {
  if (!machine_.has_files()) return false;
  maybe_keep_failed_files(task);
  own_copy_task_ = task.id;
  return_to_own_copy(now, task);
  return true;
}

// Its tags may have changed since it got the turn: before a retry, or between a boot script and the sync. It would
// then pass for a group whose change it lacks, or get a change whose group has given it no turn.
bool Follower::has_changed_groups(const RolloutTask& task, const Report& report) {
  if (report.is_new || report.format < kReportFormat) return false;  // such reports name no groups
  const Machine::Readiness readiness = machine_.prepare(task.version, task);
  return std::ranges::any_of(readiness.all_groups, [&](const std::string& name) {
    return std::ranges::contains(readiness.groups, name) != report.groups.contains(group_id(task.version, name));
  });
}

void Follower::give_up_turn(Report report) {
  machine_.log("its tags have changed, so it gives up its turn for version " + report.tried);
  interrupt_trial(report);
  report.has.clear();
  report.is_edited = true;
  save(encode(report));
  leave_trial();
  step_.done = step_.fault = "";
}

Result<bool> Follower::perform(Time now, const RolloutTask& task) {
  if (task.is_own_copy) {
    return_to_own_copy(now, task);
    return true;
  }
  const Report report = decode<Report>(task.memory);
  if (report.phase == Phase::failed && needs_turn_for_new_part(task, report))
    return stay_without_new_part(now, task);
  if (needs_agent(task) && has_changed_groups(task, report)) {
    give_up_turn(report);
    return true;
  }
  if (task.is_trial && !save_error_.empty()) {
    step_.done = task.id;
    step_.fault = save_error_;
    return true;
  }
  retry_at_ = later(now, kBootRetryPause);
  own_copy_task_.clear();
  const bool is_restored = std::exchange(restored_, {}) == task.version && !task.is_trial;
  if (task.is_trial) maybe_keep_failed_files(task);
  const auto applied = machine_.apply(task.version, needs_agent(task));
  // Templates are rendered again, which needs room and the cluster's services. Going back must need neither.
  if (is_restored && (!applied || (*applied == Machine::Applied::unchanged && !machine_.error().empty()))) {
    own_copy_task_ = task.id;
    return_to_own_copy(now, task);
    return true;
  }
  if (!applied) return fail_to_begin(now, applied.error());
  if (may_be_taken_back(task)) on_trial_ = task.version;
  held_.clear();
  kept_.clear();
  if (*applied == Machine::Applied::unwatched) {
    step_.fault.clear();
    on_lost_agent(now);
    return true;
  }
  // A command that was ended together with this process has not failed.
  const bool is_finished = *applied != Machine::Applied::interrupted;
  step_.done = is_finished ? task.id : "";
  step_.fault = is_finished ? machine_.error() : "";
  step_.is_unchanged = *applied == Machine::Applied::unchanged;
  if (is_finished && step_.fault.empty()) held_ = task.version;
  maybe_keep(task);
  // It has needed no turn after all, so like any new machine it keeps its first files even if they fail.
  const bool has_got_first_files =
      *applied == Machine::Applied::changed && task.version == task.fallback && report.is_unproven;
  if (has_got_first_files && machine_.has_fallback()) machine_.keep_as_fallback();
  return true;
}

// Its agent would otherwise only see a member that is busy for ever.
Result<bool> Follower::fail_to_begin(Time now, const Error& error) {
  begin_error_ = error.cause;
  failing_to_begin_since_ = std::min(failing_to_begin_since_, now);
  is_begin_overdue_ = now - failing_to_begin_since_ >= kStepMax;
  return Failure(error);
}

void Follower::return_to_own_copy(Time now, const RolloutTask& task) {
  if (machine_.has_fallback()) machine_.go_back();
  step_.done = task.id;
  step_.fault = machine_.has_fallback() ? machine_.error() : "it has no earlier files to go back to";
  if (task.version == kEmptyVersion && !machine_.has_files()) step_.fault.clear();  // it has never got any
  held_ = step_.fault.empty() ? task.version : "";
  retry_at_ = later(now, kStepMax);
}

void Follower::leave_trial() {
  if (on_trial_.empty() || !machine_.has_fallback()) return;
  machine_.log("going back to the files from before version " + on_trial_);
  machine_.go_back();
  restored_ = machine_.error().empty() ? own_copy_ : "";
  on_trial_.clear();
  held_.clear();
  step_.done.clear();
}

// Without its agent, nobody watches the version here, and the version may be what has ended the agent.
void Follower::on_no_answer(Time now, Silence why, Duration waited, bool is_unhealthy) {
  silent_since_ = std::min(silent_since_, now - waited);
  if (on_trial_.empty()) return;
  Report report = decode<Report>(step_.memory);
  if (task_.id.empty()) {
    // This process has found a trial in its memory. If that had passed, the agent may know that it is over.
    const bool has_crashed = report.phase != Phase::passed || now - silent_since_ >= kStepMax;
    if (has_crashed && !report.awaits_sync) fail_trial(report, kCrashed);
  } else if (step_.done == task_.id && !step_.fault.empty()) {
    fail_trial(report, step_.fault);
  }
  if (report.phase != Phase::failed && now - silent_since_ < kStepMax) return;
  if (report.phase != Phase::failed)
    machine_.log(why == Silence::refused ? "its agent has refused its steps for 10s, so it leaves its turn"
                                         : "its agent has given no task for 10s, so nobody watches the version");
  why == Silence::refused ? withdraw_from_trial(report) : interrupt_trial(report);
  if (why == Silence::refused) report.has_turned_unhealthy = is_unhealthy;  // its agent forgets that in a restart
  report.has.clear();
  report.is_edited = true;
  save(encode(report));
  leave_trial();
  // No task follows whose result would tell the others.
  if (why == Silence::refused && step_.done.empty()) step_.fault = machine_.error();
}

void Follower::on_lost_agent(Time now) { on_no_answer(now, Silence::agent_away, kStepMax); }

StepRollout Follower::last_step() {
  // The agent may be ending at the same moment, so the sync saves its orderly end by itself.
  Report report = decode<Report>(step_.memory);
  if (task_.is_trial && step_.done == task_.id && !step_.fault.empty()) fail_trial(report, step_.fault);
  end_in_order(report);
  report.is_edited = true;
  save(encode(report));
  step_.is_stopping = true;
  return step_;
}

bool Follower::has_fetched() const {
  return !task_.id.empty() && step_.done == task_.id && held_ == task_.version && held_ != kEmptyVersion;
}

StepRollout Follower::hand_over() {
  Report report = decode<Report>(step_.memory);
  if (report.phase != Phase::applying) return last_step();
  report.awaits_sync = report.is_edited = true;
  save(encode(report));
  step_.done.clear();  // so the task stays open, and the sync has as much time to start as a task may take
  return step_;
}

void Follower::finish() {
  // A member that has passed before a restart may be in another soak. Then last_step() has cleared `has`.
  const Report report = decode<Report>(step_.memory);
  if (report.passed != on_trial_ || report.has != on_trial_) leave_trial();
}

}  // namespace hearsay::services::rollout
