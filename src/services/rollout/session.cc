#include "services/rollout/session.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/duration_text.h"
#include "services/rollout/queue.h"
#include "services/rollout/stages.h"

namespace hearsay::services::rollout {
namespace {

// For an agent that restarts in the trial of a program that does not go back by itself.
constexpr Duration kFindingFleetMax = std::chrono::seconds(4);

std::string overdue_note(Duration task_max) {
  return "its sync has not applied the version within " + base::duration_text(task_max);
}

// A member that was away during the stages no longer finds the version before this one in the cluster. So only its
// own files show that the changes are for other members.
// After an interruption, it may still have had the files of this version.
bool is_late_turn_without_change(const Report& report, const StepRollout& step,
                                 std::uint32_t undone_interruptions) {
  const bool had_other_version = step.keeps_fallback && report.interruptions == undone_interruptions &&
                                 report.fallback != report.tried && report.fallback != kLocalVersion &&
                                 report.fallback != kEmptyVersion;
  return report.is_late && !report.is_new && had_other_version && step.is_unchanged;
}

// It matters for as long as its halt does: until an operator resumes the version, or another one replaces it.
void forget_outdated_failure(Report& report, const Facts& facts) {
  if (report.halted.trial == facts.present.trial() || report.halted.trial == facts.good.trial()) return;
  report.halted = {};
}

// The operator may have to skip them on another agent, which has the permission but has never seen them.
std::vector<std::string> missed_participants_to_report(const Facts& facts, const Verdict& present) {
  std::vector<std::string> names;
  if (facts.misses_members) {
    names = facts.missed;
  } else if (present.lacks_share) {
    names = present.queue.counted;
    std::erase_if(names, [&](const std::string& name) { return facts.member(name).may_be_up(); });
  }
  std::erase_if(names, [&](const std::string& name) { return !facts.former.contains(name); });
  names.resize(std::min(names.size(), kMissingReportedMax));
  return names;
}

bool misses_most_participants(const Facts& facts, const Verdicts& verdicts) {
  const Queue& queue = (facts.present.plan && !facts.is_present_good() ? verdicts.present : verdicts.late).queue;
  return 2 * queue.reachable < queue.counted.size();
}

}  // namespace

Session::Session(std::string self, const StepRollout& first)
    : self_(std::move(self)), report_(decode<Report>(first.memory)) {
  if (report_.prefix != first.prefix) report_ = {first.prefix};
  if (report_.format < kReportFormat) {  // release 0.4 saved neither of these
    (is_trying(report_.phase) ? report_.tried : report_.fallback) = report_.has;
    if (report_.phase == Phase::failed) report_.fallback.clear();
    report_.format = kReportFormat;
  }
  if (first.has_gone_back.value_or(false)) return;  // its first step ends the trial
  // No sync was there to save an orderly end.
  if (report_.awaits_sync) interrupt_trial(report_);
  // A sync that ends in order saves that. So one that starts in the middle of a trial has crashed.
  const bool has_crashed = first.done.empty() || report_.tried.empty();
  has_crashed_after_passing_ = has_crashed && report_.phase == Phase::passed && !report_.passed.empty();
  if (has_crashed && !has_crashed_after_passing_) fail_trial(report_, kCrashed);
  // If only the agent has restarted, the others know whether it had crashed. Here the soak begins again.
  restart_trial(report_);
  has_counted_gap_ = true;
  if (!first.has_gone_back && report_.phase != Phase::waiting && !report_.is_new) forget_last_task(first);
}

std::optional<Session> Session::continue_by_heartbeat(std::string self, Time now, StepRollout heartbeat) {
  const Report saved = decode<Report>(heartbeat.memory);
  const bool has_news = is_trying(saved.phase) || saved.phase == Phase::failed;
  if (saved.prefix != heartbeat.prefix || !has_news || saved.tried.empty()) return std::nullopt;
  heartbeat.done = saved.trial;  // so this is no new process
  heartbeat.has_gone_back = false;
  Session session(std::move(self), heartbeat);
  session.holder_ = heartbeat.holder;
  session.process_ = heartbeat.process;
  session.report_.is_edited = false;
  session.task_max_ = heartbeat.task_max;
  session.deadline_ = session.task_deadline_ = later(now, heartbeat.task_max);
  return session;
}

// The program may no longer have the version of that task. Without a new id, it would pass with the old version.
void Session::forget_last_task(const StepRollout& step) {
  if (!step.fault.empty() && step.done.starts_with(report_.trial)) fail_trial(report_, step.fault);
  report_.has.clear();
  task_ = {};
  ++report_.repeats;
}

void Session::notice_gap(const Input& in) {
  const StepRollout& step = in.step;
  const bool was_away = in.now >= std::exchange(goes_back_at_, kNever);
  if (step.has_gone_back.value_or(false)) {
    if (!has_counted_gap_) count_interruption(report_);
    forget_last_task(step);
    withdraw_from_trial(report_);
  } else if (!step.has_gone_back && was_away) {
    restart_trial(report_);
    forget_last_task(step);
  }
}

// The rollout may have ended a moment before the crash, when the sync had not yet saved that. Only the store can
// tell.
void Session::judge_crash(const Input& in) {
  crash_judged_by_ = std::min(crash_judged_by_, later(in.now, kStepMax));
  const bool had_ended = in.facts.is_good(report_.passed);
  if (!had_ended && in.facts.blocked_by != Rollout::Cause::none && in.now < crash_judged_by_) return;
  has_crashed_after_passing_ = false;
  had_ended ? move(in, Event::withdrawal) : fail_trial(report_, kCrashed);
  if (had_ended) report_.fallback = report_.passed;
}

// A counter alone would begin again on an empty disk, and a clock alone may be set back. A container
// may be replaced within a second.
void Session::on_start(WallTime now) {
  running_since_ = kNever;
  was_ever_healthy_ = false;
  orderly_run_before_ = report_.has_ended ? report_.started : 0;
  report_.resumed_from = report_.first_start();
  report_.started = std::max(report_.started + 1, unix_ms_of(now));
}

void Session::on_heartbeat(Time now) {
  has_sent_heartbeat_ = true;
  if (deadline_ != kNever) deadline_ = std::min(task_deadline_, later(now, kStepMax));
}

void Session::on_silence(const std::string& good) {
  // Heartbeats show that it has run until the end of its time.
  const bool is_overdue = has_sent_heartbeat_ && deadline_ == task_deadline_;
  const char* stopped = report_.phase == Phase::applying ? "its sync has stopped while it applied the version"
                                                         : "its sync has stopped after it had applied the version";
  if (report_.awaits_sync)
    stopped = "its boot script has fetched the version, but no sync with --stages has followed";
  if (!has_finished(good)) fail_trial(report_, is_overdue ? overdue_note(task_max_) : stopped);
  apply_event(report_, Event::withdrawal);
  report_.is_stopped = true;
  is_going_back_ = false;
  deadline_ = kNever;
}

bool Session::holds_turn(const Facts& facts) const {
  const bool is_over = report_.passed == report_.tried && facts.is_good(report_.tried);
  const bool has_turn = is_trying(report_.phase) && !report_.is_new && !is_over;
  return has_turn && !has_crashed_after_passing_ && !facts.shown().orders.is_at_once;
}

bool Session::can_vouch_for_end(const Facts& facts) const {
  if (report_.phase == Phase::failed || has_crashed_after_passing_) return false;
  // The receivers may still see it in the trial that has failed, unless it has announced another one since.
  const bool has_failed_before = report_.halted.trial == facts.present.trial() || !report_.unknown.trial.empty();
  if (has_failed_before && !has_begun(report_.phase)) return false;
  // Only the plan can tell a new machine that it has the name of one which the version may have killed.
  const bool has_records =
      facts.blocked_by != Rollout::Cause::incomplete || (report_.is_resumed() && !facts.good.version.empty());
  return has_records && !may_have_forgotten_trial(facts, self_);
}

void Session::move(const Input& in, Event event) {
  if (!apply_event(report_, event)) return;
  since_ = in.now;
  if (event != Event::soaked) healthy_since_ = failing_since_ = kNever;
}

RolloutTask Session::step(Time now, const StepRollout& step, const Facts& facts, const Verdicts& verdicts) {
  const Input in{now, step, facts, verdicts};
  running_since_ = std::min(running_since_, now);
  was_ever_healthy_ = was_ever_healthy_ || step.unhealthy.empty();
  notice_gap(in);
  const std::string had = report_.has;
  take_result(step);
  if (report_.has != had) has_since_ = now;
  if (report_.awaits_sync) follow_boot_script(in);
  limit_task_time(in);
  const bool had_fallback = !report_.fallback.empty();
  report_.is_isolated = !facts.knows_fleet;
  report_.lacks_list = facts.lacks_list;
  report_.misses_members = report_.is_isolated ? facts.misses_members : misses_most_participants(facts, verdicts);
  report_.missed = missed_participants_to_report(facts, verdicts.present);
  report_.awaits_former = facts.awaits_former;
  report_.unheard = facts.own_unheard;
  if (has_crashed_after_passing_) {
    judge_crash(in);
  } else if (is_trying(report_.phase) && is_done(step) && !has_finished(facts.good.version)) {
    watch(in);
  }
  if (!goes_back_by_itself(step) && is_unwatched(facts) && now - running_since_ >= kFindingFleetMax)
    withdraw_from_trial(report_);
  // Its agent keeps restarting. Only some time without the version shows whether that is the cause.
  const bool needs_calm = report_.interruptions > kInterruptionsMax && !report_.is_last_try && !report_.is_new;
  if (needs_calm && is_trying(report_.phase)) {
    withdraw_from_trial(report_);
    report_.passed.clear();
  }
  if (step.is_stopping) {
    end_in_order(report_);
  } else if (facts.blocked_by == Rollout::Cause::none) {
    keep_unknown_failure(facts);
    update_fallback(in);
    follow_verdicts(in);
    forget_outdated_failure(report_, facts);
    if (!facts.is_good(report_.postponed) || !is_behind(report_, facts)) report_.postponed.clear();
    bear_witness(in);
  } else if (facts.present.halt && report_.trial == facts.present.trial()) {
    move(in, Event::withdrawal);  // a record counts even if others are missing
    report_.passed.clear();
  }
  CHECK(!had_fallback || !report_.fallback.empty());  // or it would take the next version without a turn
  if (const std::string before = std::exchange(task_, choose_task(in)).id; before != task_.id) task_given_at_ = now;
  CHECK(!task_.is_trial || is_trying(report_.phase));
  CHECK(!is_trying(report_.phase) || task_.version == report_.tried);
  write_note(in);

  const bool is_busy = !task_.id.empty() && !is_done(step);
  if (is_busy) report_.has.clear();
  deadline_ = step.is_stopping ? kNever : later(now, is_busy ? step.task_max : kStepMax);
  task_deadline_ = later(now, step.task_max);
  task_max_ = step.task_max;
  has_sent_heartbeat_ = false;
  has_counted_gap_ = has_counted_gap_ && must_refuse(step, facts);
  if (task_.is_trial && !is_busy) goes_back_at_ = later(now, kStepMax);
  task_.next = next_;
  task_.fallback = report_.fallback;
  task_.good = facts.good.version;
  task_.untried_groups.assign_range(facts.untried_groups);
  task_.memory = encode(report_);
  return task_;
}

void Session::take_result(const StepRollout& step) {
  Report saved = decode<Report>(step.memory);
  const bool is_over = report_.phase == Phase::failed || (saved.awaits_sync && report_.phase != Phase::applying);
  if (saved.is_edited && saved.prefix == step.prefix && !is_over) {
    saved.started = report_.started;
    saved.resumed_from = report_.resumed_from;
    report_ = std::move(saved);
    report_.format = kReportFormat;
    task_ = {};
  }
  holder_ = step.holder;
  report_.stages = normal_stages(step.stages);
  RolloutFiles files = step.files.value_or(RolloutFiles{});
  report_.names_files = step.files.has_value();
  report_.tagged_files = std::move(files.tagged);
  report_.kept_files = std::move(files.kept);
  report_.is_edited = report_.is_stopped = report_.has_ended = false;
  take_last_error(step);
  notice_new_process(step);
  if (!is_done(step)) return;
  report_.has = step.fault.empty() ? task_.version : "";
  maybe_keep_first_version(step);
  const bool goes_back = report_.phase == Phase::failed && !task_.is_trial && report_.can_go_back();
  if (!goes_back) return;
  if (step.fault.empty()) return forget_failed_rollback(report_);
  note_failed_rollback(report_, step.fault);
}

// A program that ends with an exception may still name the task before in `done`, and cannot correct that any more.
void Session::take_last_error(const StepRollout& step) {
  const bool is_new_error = std::exchange(last_error_, step.fault) != step.fault && !step.fault.empty();
  if (step.is_stopping && is_new_error && task_.is_trial) fail_trial(report_, step.fault);
}

// A program that has forgotten a task that it had done is another process, even if it does not say so.
void Session::notice_new_process(const StepRollout& step) {
  const bool has_forgotten_all = std::exchange(has_done_a_task_, !step.done.empty()) && step.done.empty();
  const std::string before = std::exchange(process_, step.process);
  const bool is_new_process = has_forgotten_all || (!before.empty() && !process_.empty() && before != process_);
  if (is_done(step) || report_.awaits_sync) return;
  // A sync says that it ends, so it has crashed. A program for release 0.4 cannot say that, and may have been
  // restarted on purpose, but hardly in the middle of a task.
  const bool is_at_risk =
      report_.phase == Phase::applying || (report_.phase == Phase::soaking && step.keeps_fallback);
  if (is_new_process && is_at_risk && !report_.is_new && !step.is_stopping) fail_trial(report_, kSyncKilled);
  if (report_.phase == Phase::soaking || report_.phase == Phase::passed) restart_trial_after_crash(report_);
}

// Steps alone are no progress. A program that the version kills takes one after each start.
void Session::limit_task_time(const Input& in) {
  if (report_.phase == Phase::applying && task_.is_trial && !is_done(in.step) &&
      in.now - task_given_at_ >= in.step.task_max)
    fail_trial(report_, overdue_note(in.step.task_max));
}

// The first version becomes the fallback if the member had no files before, or identical ones.
void Session::maybe_keep_first_version(const StepRollout& step) {
  if (report_.has.empty() || report_.has != report_.tried || task_.is_trial) return;
  const bool had_the_same = report_.fallback == kLocalVersion && step.is_unchanged && report_.interruptions == 0;
  if (!report_.fallback.empty() && !had_the_same) return;
  report_.fallback = report_.has;
  report_.is_unproven = true;
}

// ---- events that the program reports ----

void Session::watch(const Input& in) {
  const StepRollout& step = in.step;
  if (!step.fault.empty()) return watch_failed_task(in);
  if (step.is_stopping) return;  // its services may have been stopped first
  if (in.facts.is_cut_off && had_contact_)
    return fail_trial(report_, "it lost all other members after it had applied the version");
  had_contact_ = !in.facts.is_cut_off;
  move(in, Event::applied);
  if (is_late_turn_without_change(report_, step, undone_interruptions_)) report_.excluded = report_.tried;
  // A member that has never passed with its files must still show that they work.
  const bool is_untouched = step.is_unchanged && report_.excluded == report_.tried && !report_.is_unproven;
  is_untouched ? move(in, Event::soaked) : watch_health(in);
  if (report_.phase == Phase::passed) report_.passed = report_.tried;
}

// A machine that is still booting may need a second try. It gets that unless it has better files to go back to.
void Session::watch_failed_task(const Input& in) {
  const bool may_retry =
      report_.fallback == kEmptyVersion || (report_.is_new && (!report_.can_go_back() || in.step.is_unchanged));
  failing_since_ = std::min(failing_since_, in.now);
  if (!may_retry || in.now - failing_since_ >= recovery_time(in.step)) fail_trial(report_, in.step.fault);
}

void Session::watch_health(const Input& in) {
  const StepRollout& step = in.step;
  if (healthy_since_ == kNever) {
    // A check that began before the commands had ended says nothing about the version.
    const Duration checked_after = in.now - since_ - step.health_age;
    if (checked_after >= Duration{})
      report_.has_turned_unhealthy =
          !step.unhealthy.empty() && was_healthy_.value_or(false) && !report_.may_be_booting();
    if (checked_after < (step.unhealthy.empty() ? Duration{} : recovery_time(step))) return;
    if (step.unhealthy.empty()) healthy_since_ = in.now;
  }
  if (!step.unhealthy.empty()) {
    const auto took = std::chrono::ceil<std::chrono::seconds>(in.now - std::min(since_, healthy_since_));
    const bool is_as_before = !was_healthy_.value_or(true) && !report_.may_be_booting() && healthy_since_ == kNever;
    return fail_trial(report_, "after " + base::duration_text(took) + (is_as_before ? kUnhealthyAsBefore : ", ") +
                                   step.unhealthy);
  }
  if (is_barred_ || is_unwatched(in.facts)) return;  // a pass would spare it its next turn
  // A check of a service that hangs fails only at its timeout, which may be longer than the whole soak.
  if (in.now - healthy_since_ - step.health_pending >= step.soak) move(in, Event::soaked);
}

Duration Session::recovery_time(const StepRollout& step) const {
  if (report_.may_be_booting() || has_boot_script_fetched_) return step.soak + kRecoveryMax;
  return was_healthy_.value_or(false) ? std::min(step.soak, kRecoveryMax) : step.soak;
}

}  // namespace hearsay::services::rollout
