// The part of a session that follows a trial after the member has lost its permission. The steps of its sync are
// refused from then on, so the sync goes back kStepMax later. Until then the version can still fail here, but not
// pass.
#include <algorithm>

#include "services/rollout/session.h"

namespace hearsay::services::rollout {

void Session::on_barred() {
  is_barred_ = true;
  is_going_back_ = is_trying(report_.phase) && !has_finished(task_.good);
  refused_since_ = kNever;
  report_.is_stopped = true;
  if (!is_going_back_) end_barred_trial();
}

void Session::on_refused_step(Time now, const StepRollout& step, const Facts& facts, const Verdicts& verdicts) {
  if (!is_going_back_ || step.holder != holder_) return;
  if (step.is_heartbeat) return on_heartbeat(now);
  refused_since_ = std::min(refused_since_, now);
  deadline_ = later(now, kStepMax);
  const Input in{now, step, facts, verdicts};
  if (!has_finished(facts.good.version)) watch_barred_trial(in);
  if (!says_it_has_gone_back(step) && !step.is_stopping && !may_have_gone_back_unsaid(in)) return;
  end_barred_trial();
  // A sync that ends after it has passed keeps the version.
  report_.has = step.is_stopping && decode<Report>(step.memory).has == report_.tried ? report_.tried : "";
}

void Session::watch_barred_trial(const Input& in) {
  const StepRollout& step = in.step;
  if (const Report saved = decode<Report>(step.memory); saved.phase == Phase::failed)
    return fail_trial(report_, saved.note);
  if (is_done(step) && !step.fault.empty()) return watch_failed_task(in);
  if (says_it_has_gone_back(step)) return;
  if (step.process != process_) return fail_trial(report_, kSyncKilled);
  if (step.is_stopping || !is_done(step)) return;
  move(in, Event::applied);
  watch_health(in);
}

// A program for release 0.4 cannot say that it has gone back, and one that has changed nothing has no need to.
bool Session::may_have_gone_back_unsaid(const Input& in) const {
  const bool has_changed_files = is_done(in.step) && report_.can_go_back() && report_.fallback != report_.tried;
  const bool will_say_so = in.step.has_gone_back.has_value() && has_changed_files;
  return !will_say_so && in.now > later(refused_since_, kStepMax);
}

// The others have not watched it meanwhile, so an unfinished trial does not continue.
void Session::on_allowed() {
  if (is_going_back()) end_barred_trial();
  is_barred_ = false;
}

void Session::end_barred_trial() {
  is_going_back_ = false;
  if (report_.phase != Phase::passed) withdraw_from_trial(report_);  // it does not count as an interruption
  end_in_order(report_);
  if (report_.phase != Phase::failed) report_.note.clear();
  deadline_ = kNever;
}

}  // namespace hearsay::services::rollout
