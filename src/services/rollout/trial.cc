#include "services/rollout/trial.h"

#include "base/check.h"
#include "base/shorten.h"

namespace hearsay::services::rollout {

bool apply_event(Report& report, Event event) {
  const auto phase = phase_after(report.phase, event);
  if (!phase) return false;
  report.phase = *phase;
  report.awaits_sync = false;
  if (event == Event::turn) ++report.turns;
  if (event == Event::confirmed) report.is_last_try = report.interruptions >= kInterruptionsMax;
  if (event == Event::new_trial) report.is_last_try = false;
  if (report.phase == Phase::waiting) report.is_late = report.is_new = false;
  return true;
}

void count_interruption(Report& report) {
  if (!is_trying(report.phase) || ++report.interruptions <= kInterruptionsMax) return;
  if (report.is_last_try || report.is_new)
    fail_trial(report, "its agent or sync has ended " + std::to_string(report.interruptions) +
                           " times while it tried the version");
}

void fail_trial(Report& report, const std::string& why) {
  if (!apply_event(report, Event::failure)) return;
  report.note = base::with_ellipsis(why, kReasonBytesMax);
  report.passed.clear();
}

void restart_trial(Report& report) {
  count_interruption(report);
  apply_event(report, Event::restart);
}

void restart_trial_after_crash(Report& report) {
  if (is_trying(report.phase) && report.interruptions >= kInterruptionsMax) report.is_last_try = true;
  restart_trial(report);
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

bool has_left_trial_by_itself(const Report& saved) {
  return saved.phase == Phase::waiting && (saved.has_ended || saved.is_edited);
}

bool says_it_has_gone_back(const StepRollout& step) {
  const Report saved = decode<Report>(step.memory);
  const bool has_gone_back_after_failure = saved.phase == Phase::failed && saved.is_edited;
  return has_left_trial_by_itself(saved) || has_gone_back_after_failure || step.has_gone_back.value_or(false);
}

}  // namespace hearsay::services::rollout
