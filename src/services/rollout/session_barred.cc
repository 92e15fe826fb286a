// The part of a session that follows a trial after the member has lost its permission. The steps of its sync are
// refused from then on, so the sync goes back kStepMax later. Until then the version can still fail here, but not
// pass.
#include <algorithm>

#include "services/rollout/session.h"

namespace hearsay::services::rollout {

void Session::on_barred() {
  is_barred_ = true;
  refused_since_ = kNever;
  report_.is_stopped = true;
  if (!is_going_back()) end_barred_trial();
}

void Session::on_refused_step(Time now, const StepRollout& step, const Facts& facts, const Verdicts& verdicts) {
  if (!is_going_back() || step.holder != holder_) return;
  if (step.is_heartbeat) return on_heartbeat(now);
  refused_since_ = std::min(refused_since_, now);
  deadline_ = later(now, kStepMax);
  const Report saved = decode<Report>(step.memory);
  const bool has_gone_back = has_left_trial_by_itself(saved) || step.has_gone_back.value_or(false);
  if (saved.phase == Phase::failed) {
    fail_trial(report_, saved.note);
  } else if (is_done(step) && !step.fault.empty()) {
    watch_failed_task({now, step, facts, verdicts});
  } else if (!has_gone_back && step.process != process_) {
    fail_trial(report_, kSyncKilled);
  } else if (!has_gone_back && !step.is_stopping && is_done(step)) {
    const Input in{now, step, facts, verdicts};
    move(in, Event::applied);
    watch_health(in);
  }
  const bool has_had_time = now > later(refused_since_, kStepMax);
  if (has_gone_back || has_had_time || step.is_stopping || report_.phase == Phase::failed) end_barred_trial();
}

// The others have not watched it meanwhile, so an unfinished trial does not continue.
void Session::on_allowed() {
  if (is_going_back()) end_barred_trial();
  is_barred_ = false;
}

void Session::end_barred_trial() {
  if (report_.phase != Phase::passed) withdraw_from_trial(report_);  // it does not count as an interruption
  end_in_order(report_);
  deadline_ = kNever;
}

}  // namespace hearsay::services::rollout
