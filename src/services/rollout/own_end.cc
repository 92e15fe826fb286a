#include "services/rollout/own_end.h"

#include <utility>

#include "base/shorten.h"
#include "services/rollout/trial.h"

namespace hearsay::services::rollout {

void OwnEnds::on_refused_step(Time now, const StepRollout& step) {
  const Report saved = decode<Report>(step.memory);
  if (saved.prefix != step.prefix || saved.started == 0) return;
  if (!step.is_heartbeat) note_doubt(step, saved);
  const bool has_failure = !saved.halted.trial.empty() || !saved.unknown.trial.empty();
  const bool is_orderly = has_left_trial_by_itself(saved) && !has_failure;
  if (is_orderly && runs_.size() < kRolloutsMax) runs_.try_emplace(step.prefix, saved.started, now);
}

// The sync goes back before an unhealthy service has had its time to recover, so that is not yet a failure.
void OwnEnds::note_doubt(const StepRollout& step, const Report& saved) {
  if (unhealthy_.size() >= kRolloutsMax && !unhealthy_.contains(step.prefix)) return;
  std::string& unhealthy = unhealthy_[step.prefix];
  if (!says_it_has_gone_back(step)) {
    unhealthy = is_trying(saved.phase) ? step.unhealthy : "";
  } else if (step.done.empty() && !step.fault.empty()) {
    doubts_[step.prefix] = {"going back has failed, so it may still run the version: " + step.fault, true};
  } else if (!unhealthy.empty() || (saved.is_edited && saved.has_turned_unhealthy)) {
    doubts_.try_emplace(step.prefix, "its service was not healthy with the version when it went back" +
                                         (unhealthy.empty() ? "" : ": " + unhealthy));
  }
}

void OwnEnds::on_accepted_step(const std::string& prefix) {
  runs_.erase(prefix);
  unhealthy_.erase(prefix);
  doubts_.erase(prefix);
  passed_on_.erase(prefix);
}

std::optional<OwnEnds::Doubt> OwnEnds::doubt(const std::string& prefix) const {
  const auto found = doubts_.find(prefix);
  return found == doubts_.end() ? std::nullopt : std::optional(found->second);
}

Report OwnEnds::with_doubt(Report report) const {
  const std::optional<Doubt> found = doubt(report.prefix);
  if (!found) return report;
  if (report.phase != Phase::failed) report.note.clear();
  if (report.note.empty() || found->is_failed_rollback)
    report.note =
        base::with_ellipsis(found->why + (report.note.empty() ? "" : "; before: " + report.note), kReasonBytesMax);
  if (found->is_failed_rollback) report.has_ended = false;
  return report;
}

std::optional<Report> OwnEnds::report_to_pass_on(const StepRollout& step) {
  Report report = decode<Report>(step.memory);
  if (report.prefix != step.prefix || report.started == 0 || step.is_heartbeat) return std::nullopt;
  if (passed_on_.size() >= kRolloutsMax && !passed_on_.contains(step.prefix)) return std::nullopt;
  if (says_it_has_gone_back(step) || step.is_stopping || report.phase == Phase::announced)
    withdraw_from_trial(report);
  if (report.phase != Phase::failed) report.note.clear();  // the others would take it for a doubt
  report.is_edited = false;
  report.is_stopped = report.is_refused = true;
  report.has_ended = !is_trying(report.phase);
  report = with_doubt(std::move(report));
  return std::exchange(passed_on_[step.prefix], report) == report ? std::nullopt : std::optional(report);
}

std::map<std::string, OrderlyEnd> OwnEnds::all(Time now) const {
  std::map<std::string, OrderlyEnd> ends;
  for (const auto& [prefix, last] : runs_) {
    if (!doubts_.contains(prefix))
      ends[prefix] = {.run = last.run, .ago = now - last.known_since, .is_announced = true};
  }
  return ends;
}

}  // namespace hearsay::services::rollout
