// The part of a session that says what its phase means: the task for the program, and the note for operators.
#include <algorithm>

#include "base/duration_text.h"
#include "base/shorten.h"
#include "services/rollout/session.h"

namespace hearsay::services::rollout {
namespace {

constexpr const char* kAwaitsBoot =
    "its service has not been healthy since it began to take part, so it may still be booting";
constexpr const char* kAwaitsCheck =
    "its soak has not begun, because no check has run since it applied the version";

std::string calm_note() {
  return "it has ended twice or more while it tried the version, so it first runs for " +
         base::duration_text(kCalmBeforeLastTry) + " without it";
}

// It follows from the saved report alone, so it stays the same when the agent restarts.
std::string id_of_trial_task(const Report& report) {
  return report.repeats == 0 ? report.trial : report.trial + "-" + std::to_string(report.repeats);
}

}  // namespace

RolloutTask Session::choose_task(const Input& in) const {
  if (is_trying(report_.phase) && in.now < heard_at_) return {.version = report_.tried};
  if (is_trying(report_.phase))
    return {.id = id_of_trial_task(report_), .version = report_.tried, .is_trial = !report_.may_be_booting()};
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
  if (fallback == kEmptyVersion) return take(fallback);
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
  const bool waits_for_turn = report_.phase == Phase::waiting && in.is_prepared_for(next_);
  const bool cannot_begin = !task_.id.empty() && !is_done(step) && step.prepared == task_.version;
  const bool is_held_up = !step.not_ready.empty() && (waits_for_turn || cannot_begin);
  const bool is_unprepared = report_.phase == Phase::waiting && !next_.empty() && step.prepared && !waits_for_turn;
  unprepared_since_ = is_unprepared ? std::min(unprepared_since_, in.now) : kNever;
  const bool stays_unprepared = is_unprepared && in.now - unprepared_since_ >= kReportWait;
  report_.is_stuck = (is_held_up && step.is_stuck) || stays_unprepared || in.facts.lacks_room;
  report_.is_held_up = is_held_up || awaits_calm(in) || awaits_boot(in) || report_.is_stuck;
  const bool has_gone_back = !is_trying(report_.phase) && !report_.tried.empty() && !report_.has.empty() &&
                             report_.has != report_.tried && report_.has != kEmptyVersion;
  const bool was_checked_since = step.health_age <= in.now - has_since_;
  report_.is_still_unhealthy = has_gone_back && was_checked_since && !step.unhealthy.empty();
  if (report_.phase == Phase::failed) return;
  report_.note = is_done(step) ? step.fault : "";
  if (report_.is_still_unhealthy) report_.note = kStillUnhealthy;
  if (report_.phase == Phase::soaking) report_.note = awaits_first_check(in) ? kAwaitsCheck : step.unhealthy;
  if (report_.awaits_sync) report_.note = "its boot script has fetched files, and its sync has not started yet";
  if (awaits_boot(in)) report_.note = kAwaitsBoot;
  if (awaits_calm(in)) report_.note = calm_note();
  if (stays_unprepared) report_.note = "its program does not name the version " + next_ + " in `prepared`";
  if (is_held_up) report_.note = step.not_ready;
  if (in.facts.lacks_room) report_.note = "its agent has no room for all keys (kv.bytes_max)";
  report_.note = base::with_ellipsis(report_.note, kReasonBytesMax);
}

}  // namespace hearsay::services::rollout
