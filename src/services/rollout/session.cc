#include "services/rollout/session.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/duration_text.h"
#include "base/shorten.h"
#include "services/rollout/first_version.h"
#include "services/rollout/queue.h"
#include "services/rollout/stages.h"

namespace hearsay::services::rollout {
namespace {

// More restarts during one trial are no coincidence.
constexpr std::uint32_t kInterruptionsMax = 2;
// Before the last try, so that restarts which have nothing to do with the version do not halt it.
constexpr Duration kCalmBeforeLastTry = std::chrono::seconds(30);

constexpr const char* kAwaitsBoot =
    "its service has not been healthy since the sync started, so it may still be booting";
constexpr const char* kAwaitsCheck =
    "its soak has not begun, because no check has run since it applied the version";

std::string overdue_note(Duration task_max) {
  return "its sync has not applied the version within " + base::duration_text(task_max);
}

std::string calm_note() {
  return "it has ended twice while it tried the version, so it first runs for " +
         base::duration_text(kCalmBeforeLastTry) + " without it";
}

// Makes every transition between phases. False: the event means nothing in the present one.
bool apply_event(Report& report, Event event) {
  const auto phase = phase_after(report.phase, event);
  if (!phase) return false;
  report.phase = *phase;
  if (event == Event::turn) ++report.turns;
  if (report.phase == Phase::waiting) report.is_late = report.is_new = false;
  return true;
}

void count_interruption(Report& report) {
  if (is_trying(report.phase) && ++report.interruptions > kInterruptionsMax)
    fail_trial(report, "its agent or sync has ended " + std::to_string(report.interruptions) +
                           " times while it tried the version");
}

// Whether the program's word on its readiness is about this version.
bool is_prepared_for(const StepRollout& step, const Facts& facts, const std::string& version) {
  return !version.empty() && step.prepared.value_or(facts.present.version) == version;
}

// A member that was away during the stages no longer finds the version before this one in the cluster. So only its
// own files show that the changes are for other members.
// After an interruption, it may still have had the files of this version.
bool is_late_turn_without_change(const Report& report, const StepRollout& step,
                                 std::uint32_t undone_interruptions) {
  const bool had_other_version = step.keeps_fallback && report.interruptions == undone_interruptions &&
                                 report.fallback != report.tried && report.fallback != kLocalVersion;
  return report.is_late && !report.is_new && had_other_version && step.is_unchanged;
}

// It follows from the saved report alone, so it stays the same when the agent restarts.
std::string id_of_trial_task(const Report& report) {
  return report.repeats == 0 ? report.trial : report.trial + "-" + std::to_string(report.repeats);
}

// It matters for as long as its halt does: until an operator resumes the version, or another one replaces it.
void forget_outdated_failure(Report& report, const Facts& facts) {
  if (report.halted_trial != facts.present.trial() && report.halted_trial != facts.good.trial())
    report.halted_trial = report.halted_failure = "";
}

// The operator may have to skip them on another agent, which has the permission but has never seen them.
std::vector<std::string> missed_participants_to_report(const Facts& facts) {
  std::vector<std::string> names;
  if (!facts.misses_members) return names;
  for (const std::string& name : facts.missed) {
    if (facts.former.contains(name) && names.size() < kMissingReportedMax) names.push_back(name);
  }
  return names;
}

bool misses_most_participants(const Facts& facts, const Verdicts& verdicts) {
  const Queue& queue = (facts.present.plan && !facts.is_present_good() ? verdicts.present : verdicts.late).queue;
  return 2 * queue.reachable < queue.counted.size();
}

}  // namespace

void fail_trial(Report& report, const std::string& why) {
  if (!apply_event(report, Event::failure)) return;
  report.note = base::with_ellipsis(why, kReasonBytesMax);
  report.passed.clear();
}

void restart_trial(Report& report) {
  count_interruption(report);
  apply_event(report, Event::restart);
}

void withdraw_from_trial(Report& report) {
  if (is_trying(report.phase) && report.can_go_back()) report.has.clear();
  apply_event(report, Event::withdrawal);
}

void interrupt_trial(Report& report) {
  count_interruption(report);
  withdraw_from_trial(report);
}

void end_in_order(Report& report) {
  if (report.phase == Phase::passed) apply_event(report, Event::withdrawal);
  interrupt_trial(report);
  CHECK(!has_begun(report.phase));  // or the others would blame its absence on the version
  report.is_stopped = report.has_ended = true;
}

Session::Session(std::string self, const StepRollout& first)
    : self_(std::move(self)), report_(decode<Report>(first.memory)) {
  if (report_.prefix != first.prefix) report_ = {first.prefix};
  if (report_.format < kReportFormat) {  // release 0.4 saved neither of these
    (is_trying(report_.phase) ? report_.tried : report_.fallback) = report_.has;
    if (report_.phase == Phase::failed) report_.fallback.clear();
    report_.format = kReportFormat;
  }
  if (first.has_gone_back.value_or(false)) return;  // its first step ends the trial
  // A sync that ends in order saves that. So one that starts in the middle of a trial has crashed.
  const bool has_crashed = first.done.empty() || report_.tried.empty();
  has_crashed_after_passing_ = has_crashed && report_.phase == Phase::passed && !report_.passed.empty();
  if (has_crashed && !has_crashed_after_passing_) fail_trial(report_, kCrashed);
  // If only the agent has restarted, the others know whether it had crashed. Here the soak begins again.
  restart_trial(report_);
  if (!first.has_gone_back && report_.phase != Phase::waiting && !report_.is_new) forget_last_task(first);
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
    count_interruption(report_);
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
  const auto unix_ms = std::max<std::int64_t>(now.time_since_epoch() / std::chrono::milliseconds(1), 0);
  running_since_ = kNever;
  was_ever_healthy_ = false;
  orderly_run_before_ = report_.has_ended ? report_.started : 0;
  report_.resumed_from = report_.first_start();
  report_.started = std::max(report_.started + 1, static_cast<std::uint64_t>(unix_ms));
}

void Session::on_heartbeat(Time now) {
  has_sent_heartbeat_ = true;
  if (deadline_ != kNever) deadline_ = std::min(task_deadline_, later(now, kStepMax));
}

void Session::on_silence(const std::string& good) {
  // Heartbeats show that it has run until the end of its time.
  const bool is_overdue = has_sent_heartbeat_ && deadline_ == task_deadline_;
  if (!has_finished(good))
    fail_trial(report_,
               is_overdue ? overdue_note(task_max_) : "its sync has stopped after it had applied the version");
  apply_event(report_, Event::withdrawal);
  report_.is_stopped = true;
  deadline_ = kNever;
}

void Session::on_barred() {
  if (report_.phase != Phase::passed) withdraw_from_trial(report_);
  end_in_order(report_);
  deadline_ = kNever;
}

bool Session::can_vouch_for_end(const Facts& facts) const {
  if (report_.phase == Phase::failed || has_crashed_after_passing_) return false;
  // The receivers may still see it in the trial that has failed, unless it has announced another one since.
  const bool has_failed_before = report_.halted_trial == facts.present.trial() || !report_.unknown_trial.empty();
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
  limit_task_time(in);
  const bool had_fallback = !report_.fallback.empty();
  report_.is_isolated = !facts.knows_fleet;
  report_.misses_members = report_.is_isolated ? facts.misses_members : misses_most_participants(facts, verdicts);
  report_.missed = missed_participants_to_report(facts);
  report_.awaits_former = facts.awaits_former;
  report_.unheard = facts.own_unheard;
  if (has_crashed_after_passing_) {
    judge_crash(in);
  } else if (is_trying(report_.phase) && is_done(step) && !has_finished(facts.good.version)) {
    watch(in);
  }
  if (step.is_stopping) {
    end_in_order(report_);
  } else if (facts.blocked_by == Rollout::Cause::none) {
    keep_unknown_failure(facts);
    update_fallback(in);
    follows_late_turns(in) ? follow(in, facts.good, verdicts.late) : follow(in, facts.present, verdicts.present);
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
  if (task_.is_trial && !is_busy) goes_back_at_ = later(now, kStepMax);
  task_.next = next_;
  task_.fallback = report_.fallback;
  task_.good = facts.good.version;
  task_.memory = encode(report_);
  return task_;
}

void Session::take_result(const StepRollout& step) {
  if (Report saved = decode<Report>(step.memory);
      saved.is_edited && saved.prefix == step.prefix && report_.phase != Phase::failed) {
    saved.started = report_.started;
    saved.resumed_from = report_.resumed_from;
    report_ = std::move(saved);
    report_.format = kReportFormat;
    task_ = {};
  }
  holder_ = step.holder;
  report_.stages = normal_stages(step.stages);
  report_.is_edited = report_.is_stopped = report_.has_ended = false;
  notice_new_process(step);
  if (!is_done(step)) return;
  report_.has = step.fault.empty() ? task_.version : "";
  maybe_keep_first_version(step);
  const bool goes_back = report_.phase == Phase::failed && !task_.is_trial && report_.can_go_back();
  if (!goes_back) return;
  if (step.fault.empty()) return forget_failed_rollback(report_);
  note_failed_rollback(report_, step.fault);
}

// A program that has forgotten a task that it had done is another process, even if it does not say so.
void Session::notice_new_process(const StepRollout& step) {
  const bool has_forgotten_all = std::exchange(has_done_a_task_, !step.done.empty()) && step.done.empty();
  const std::string before = std::exchange(process_, step.process);
  const bool is_new_process = has_forgotten_all || (!before.empty() && !process_.empty() && before != process_);
  if (is_done(step)) return;
  // A sync says that it ends, so it has crashed. A program for release 0.4 cannot say that, and may have been
  // restarted on purpose, but hardly in the middle of a task.
  const bool is_at_risk =
      report_.phase == Phase::applying || (report_.phase == Phase::soaking && step.keeps_fallback);
  if (is_new_process && is_at_risk && !report_.is_new && !step.is_stopping)
    fail_trial(report_, "its sync was killed or has crashed while it tried the version");
  if (report_.phase == Phase::soaking || report_.phase == Phase::passed) restart_trial(report_);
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
  if (!step.fault.empty()) {
    // A machine that is still booting may need a second try. It gets that unless it has better files to go back to.
    const bool may_retry = report_.is_new && (!report_.can_go_back() || step.is_unchanged);
    failing_since_ = std::min(failing_since_, in.now);
    if (!may_retry || in.now - failing_since_ >= recovery_time(step)) fail_trial(report_, step.fault);
    return;
  }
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

void Session::watch_health(const Input& in) {
  const StepRollout& step = in.step;
  if (healthy_since_ == kNever) {
    // A check that began before the commands had ended says nothing about the version.
    const Duration checked_after = in.now - since_ - step.health_age;
    if (checked_after >= Duration{})
      report_.has_turned_unhealthy = !step.unhealthy.empty() && was_healthy_.value_or(false) && !report_.is_new;
    if (checked_after < (step.unhealthy.empty() ? Duration{} : recovery_time(step))) return;
    if (step.unhealthy.empty()) healthy_since_ = in.now;
  }
  if (!step.unhealthy.empty()) {
    const auto took = std::chrono::ceil<std::chrono::seconds>(in.now - std::min(since_, healthy_since_));
    const bool is_as_before = !was_healthy_.value_or(true) && !report_.is_new && healthy_since_ == kNever;
    return fail_trial(
        report_, "after " + base::duration_text(took) + (is_as_before ? ", as before, " : ", ") + step.unhealthy);
  }
  // A check of a service that hangs fails only at its timeout, which may be longer than the whole soak.
  if (in.now - healthy_since_ - step.health_pending >= step.soak) move(in, Event::soaked);
}

Duration Session::recovery_time(const StepRollout& step) const {
  if (report_.is_new) return step.soak + kRecoveryMax;
  return was_healthy_.value_or(false) ? std::min(step.soak, kRecoveryMax) : step.soak;
}

// ---- events that follow from the verdicts ----

// An agent that starts from a backup, or has lost its last writes, takes an earlier trial for the present one.
void Session::keep_unknown_failure(const Facts& facts) {
  const bool is_known = report_.trial == facts.present.trial() || report_.trial == facts.good.trial();
  if (!std::exchange(has_read_store_, true) && report_.phase == Phase::failed && !is_known) {
    report_.unknown_trial = report_.trial;
    report_.unknown_failure = report_.note;
  }
  const bool is_recorded = report_.unknown_trial == facts.shown().trial() && facts.shown().halt;
  const bool is_outdated = report_.phase == Phase::passed && !report_.is_late;
  if (is_recorded || is_outdated) report_.unknown_trial = report_.unknown_failure = "";
}

void Session::update_fallback(const Input& in) {
  const std::string& good = in.facts.good.version;
  // It may have been away while its version became good, and was replaced.
  const bool has_become_good =
      report_.passed == good || (report_.has == report_.passed && report_.passed != in.facts.present.version &&
                                 in.facts.once_good.contains(report_.passed));
  // Without any fallback, a version that has passed here is better than none.
  if (!report_.passed.empty() && (has_become_good || report_.fallback.empty())) {
    report_.fallback = report_.passed;
    report_.is_unproven = false;
  }
  const Verdict& present = in.verdicts.present;
  const bool is_over = present.course == Verdict::Course::go_back || in.facts.is_present_good();
  // It keeps a replaced version only to spare itself a change before the next one, which nobody can try now.
  const bool waits_in_vain = report_.passed != in.facts.present.version && present.has_nobody_to_try;
  if ((is_over || waits_in_vain) && report_.passed != good) report_.passed.clear();

  const bool has_own_files = report_.tried.empty() && !report_.has.empty() && report_.has != good;
  if (report_.fallback.empty() && has_own_files) {
    report_.fallback = report_.has;
    report_.is_unproven = true;
  }
  if (report_.fallback.empty() && !good.empty()) take_first_files(in);
}

// A member without files has nothing that a turn would protect, and an autoscaler is waiting for it.
void Session::take_first_files(const Input& in) {
  report_.fallback = in.facts.good.version;
  report_.is_unproven = true;
  has_taken_good_ = report_.phase == Phase::waiting;  // otherwise it has taken another version for the first one
  begin_without_turn(in, in.facts.good);
}

void Session::begin_without_turn(const Input& in, const Run& run) {
  if (report_.phase != Phase::waiting) return;
  move(in, Event::first_boot);
  CHECK(report_.phase == Phase::applying);
  report_.trial = run.trial();
  report_.tried = run.version;
  report_.is_late = report_.is_new = true;
  // If the version kills this member, the others must know that it had begun.
  if (!in.facts.is_alone) heard_at_ = later(in.now, kAnnouncement);
  had_contact_ = false;
}

// A member tries one version at a time, and the newer one comes first.
bool Session::follows_late_turns(const Input& in) const {
  if (in.facts.is_present_good()) return true;
  const bool is_engaged = report_.phase != Phase::waiting;
  const Run& present = in.facts.present;
  // It reports a failure until that is recorded.
  if (is_engaged && report_.trial == present.trial() && !present.halt) return false;
  if (in.verdicts.present.may_begin.contains(self_)) return false;
  return is_behind(report_, in.facts) || (is_engaged && report_.trial == in.facts.good.trial());
}

// If the commands fail with the last good version, the machine is probably still booting. In a turn, their first
// failure would halt the next version.
bool Session::awaits_first_commands(const Input& in) const {
  const bool is_taking_good = has_taken_good_ && report_.is_new && report_.phase == Phase::applying;
  return is_taking_good && in.step.not_ready.empty() && in.now - since_ < recovery_time(in.step) &&
         !in.facts.shown().orders.is_at_once;
}

void Session::follow(const Input& in, const Run& run, const Verdict& verdict) {
  next_.clear();
  if (report_.trial != run.trial() && awaits_first_commands(in)) return;
  // While a first version fails elsewhere, it must not replace files that work.
  const bool has_own_files = report_.fallback == kLocalVersion && report_.tried.empty();
  if (has_own_files && verdict.course == Verdict::Course::take_now && !member_retrying(in.facts).empty()) return;
  if (report_.trial != run.trial()) {
    // A second version must not send it through files that are older than the first.
    if (report_.is_new && report_.phase == Phase::soaking && in.facts.is_good(report_.has))
      report_.fallback = report_.has;
    const bool is_unfinished = report_.phase == Phase::applying || report_.phase == Phase::soaking;
    if (is_unfinished && report_.is_late && !report_.is_new) report_.postponed = report_.tried;
    if (report_.phase == Phase::failed) {
      report_.halted_trial = report_.trial;
      report_.halted_failure = report_.note;
    }
    move(in, Event::new_trial);
    report_.trial = run.trial();
    report_.interruptions = 0;
    report_.has_turned_unhealthy = false;
  }
  const bool is_late = &run == &in.facts.good;
  const bool is_skipped = (is_late ? run.orders.left_out : run.orders.skipped).contains(self_);
  if (verdict.course == Verdict::Course::go_back || is_skipped) return move(in, Event::withdrawal);
  if (verdict.course == Verdict::Course::take_now || (has_own_files && admits_first_syncs(in.facts)))
    return begin_without_turn(in, run);
  if (is_late && !is_behind(report_, in.facts)) {
    // The next late members count those that have passed before them. One that had its turn in the plan was not
    // away with them, so it cannot stand for them.
    const bool is_awaited =
        report_.is_late && !report_.is_new && !had_planned_turn_ && verdict.rollout.state != Rollout::State::done;
    if (!is_awaited || report_.phase != Phase::passed) move(in, Event::withdrawal);
    return;
  }
  if (report_.phase == Phase::waiting || report_.phase == Phase::announced) take_turn(in, run, verdict);
  report_.is_late = is_late && report_.phase != Phase::waiting;
}

// Another end would halt the version. That is a sign of its fault only if the machine stays up without it.
bool Session::awaits_calm(const Input& in) const {
  return report_.phase == Phase::waiting && !next_.empty() && report_.interruptions >= kInterruptionsMax &&
         in.now - running_since_ < kCalmBeforeLastTry && !in.facts.shown().orders.is_at_once;
}

// A machine that is still booting would fail any version. It gets as much time as a new one.
bool Session::awaits_boot(const Input& in) const {
  const bool may_be_booting = !was_ever_healthy_ && in.now - running_since_ < in.step.soak + kRecoveryMax;
  return may_be_booting && report_.phase == Phase::waiting && !next_.empty() && !in.facts.shown().orders.is_at_once;
}

void Session::take_turn(const Input& in, const Run& run, const Verdict& verdict) {
  const StepRollout& step = in.step;
  next_ = run.version;
  const bool is_prepared = is_prepared_for(step, in.facts, run.version);
  const bool is_excluded = is_prepared && step.is_excluded;
  if (is_excluded) {
    report_.excluded = run.version;
    was_excluded_while_behind_ = &run == &in.facts.present && report_.fallback != in.facts.good.version;
  } else if (was_excluded_while_behind_ && report_.excluded == run.version && &run == &in.facts.good) {
    report_.excluded.clear();
  }
  if (is_prepared && !is_excluded && &run == &in.facts.present) report_.excluded.clear();
  const bool is_ready = is_prepared ? step.not_ready.empty() : !step.prepared;
  // It cannot speak for a change that it does not get. After the stages it catches up like any other.
  const bool stands_aside = is_excluded && &run == &in.facts.present;
  if (!verdict.may_begin.contains(self_) || !is_ready || stands_aside || awaits_calm(in) || awaits_boot(in))
    return move(in, Event::withdrawal);
  if (report_.phase == Phase::waiting) return move(in, Event::turn);
  if (!verdict.is_confirmed || verdict.unheard.contains(self_) || in.now - since_ < kAnnouncement) return;
  move(in, Event::confirmed);
  CHECK(report_.phase == Phase::applying);
  report_.tried = run.version;
  undone_interruptions_ = report_.has == report_.fallback ? report_.interruptions : 0;
  had_planned_turn_ = &run == &in.facts.present;
  was_healthy_ = step.unhealthy.empty();
  had_contact_ = !in.facts.is_cut_off;
}

// The member that has failed may be gone before one comes that may write the record. This one may itself follow the
// other version meanwhile.
void Session::pass_on_failure(const Input& in) {
  const Verdicts& verdicts = in.verdicts;
  const bool is_about_late_turns = verdicts.late.has_unrecorded_failure() &&
                                   !verdicts.present.has_unrecorded_failure() && verdicts.present.lost.empty();
  const Verdict& verdict = is_about_late_turns ? verdicts.late : verdicts.present;
  const std::string trial = (is_about_late_turns ? in.facts.good : in.facts.present).trial();
  report_.failure = verdict.has_unrecorded_failure() ? verdict.failure.failure : "";
  report_.lost = verdict.has_unrecorded_failure() ? verdict.failure.member : verdict.lost;
  const bool has_news = !report_.lost.empty() || !report_.failure.empty();
  report_.lost_in = has_news && trial != report_.trial ? trial : "";
}

void Session::bear_witness(const Input& in) {
  pass_on_failure(in);
  const Verdict& present = in.verdicts.present;
  report_.confirms.clear();
  if (present.witness == self_) report_.confirms = present.announcements;
  for (const Verdict* verdict : {&in.verdicts.present, &in.verdicts.late}) {
    if (!verdict->stage_id.empty()) report_.confirms.push_back(verdict->stage_id);
  }
}

// ---- the answer ----

RolloutTask Session::choose_task(const Input& in) const {
  if (is_trying(report_.phase) && in.now < heard_at_) return {.version = report_.tried};
  if (is_trying(report_.phase))
    return {.id = id_of_trial_task(report_), .version = report_.tried, .is_trial = !report_.is_new};
  RolloutTask task = fallback_task(in);
  // Otherwise all members would apply a version again, at the same moment, when it has become the good one.
  const StepRollout& step = in.step;
  const bool knows_its_version = (is_done(step) || task_.id.empty()) && !step.done.empty() && step.fault.empty();
  if (knows_its_version && !task.id.empty() && task.version == report_.has) task.id = step.done;
  // A program that is still busy with another task names the one before, which may have had this very id.
  const std::string second_id = task.id + "-again";
  const bool is_busy_with_other = !task_.id.empty() && !is_done(step) && task_.version != task.version;
  if (!task.id.empty() && (task_.id == second_id || (is_busy_with_other && task.id == step.done)))
    task.id = second_id;
  return task;
}

RolloutTask Session::fallback_task(const Input& in) const {
  const auto take = [](const std::string& version) { return RolloutTask{version, version}; };
  const auto stay_with = [](const std::string& version) { return RolloutTask{"", version}; };
  const std::string& good = in.facts.good.version;
  const std::string& fallback = report_.fallback;
  // With nothing to go back to, the program may go on repeating the commands of a first version that have failed.
  if (fallback.empty() && is_done(in.step) && !task_.is_trial) return {task_.id, task_.version};
  if (!report_.has.empty() && report_.has == report_.passed && report_.has != fallback)
    return stay_with(report_.has);
  if (fallback.empty() || fallback == good) return take(fallback);
  if (report_.has == fallback) return stay_with(fallback);
  if (in.step.keeps_fallback) return {.id = fallback, .version = fallback, .is_own_copy = true};
  // The cluster has only the last good version. If that is the one to leave, the program must help itself.
  return take(report_.tried == good ? "" : good);
}

// For so long that an operator will ask why. A new member holds up nobody.
bool Session::awaits_first_check(const Input& in) const {
  return healthy_since_ == kNever && in.step.unhealthy.empty() && !report_.is_new &&
         in.now - since_ >= kRecoveryMax;
}

void Session::write_note(const Input& in) {
  const StepRollout& step = in.step;
  const bool waits_for_turn = report_.phase == Phase::waiting && is_prepared_for(step, in.facts, next_);
  const bool cannot_begin = !task_.id.empty() && !is_done(step) && step.prepared == task_.version;
  const bool is_held_up = !step.not_ready.empty() && (waits_for_turn || cannot_begin);
  report_.is_held_up = is_held_up || awaits_calm(in) || awaits_boot(in) || in.facts.lacks_room;
  report_.is_stuck = (is_held_up && step.is_stuck) || in.facts.lacks_room;
  const bool has_gone_back =
      !is_trying(report_.phase) && !report_.tried.empty() && !report_.has.empty() && report_.has != report_.tried;
  const bool was_checked_since = step.health_age <= in.now - has_since_;
  report_.is_still_unhealthy = has_gone_back && was_checked_since && !step.unhealthy.empty();
  if (report_.phase == Phase::failed) return;
  report_.note = is_done(step) ? step.fault : "";
  if (report_.is_still_unhealthy) report_.note = kStillUnhealthy;
  if (report_.phase == Phase::soaking) report_.note = awaits_first_check(in) ? kAwaitsCheck : step.unhealthy;
  if (awaits_boot(in)) report_.note = kAwaitsBoot;
  if (awaits_calm(in)) report_.note = calm_note();
  if (is_held_up) report_.note = step.not_ready;
  if (in.facts.lacks_room) report_.note = "its agent has no room for all keys (kv.bytes_max)";
  report_.note = base::with_ellipsis(report_.note, kReasonBytesMax);
}

}  // namespace hearsay::services::rollout
