#include "services/rollout/own_end.h"

#include <algorithm>

#include "services/rollout/session.h"

namespace hearsay::services::rollout {
namespace {

bool has_failure(const Report& report) {
  return report.phase == Phase::failed || !report.halted_trial.empty() || !report.unknown_trial.empty();
}

// Any other text without a trial may be from a backup that was made before it.
bool has_left_trial_by_itself(const Report& saved) {
  return saved.phase == Phase::waiting && (saved.has_ended || saved.is_edited);
}

}  // namespace

void OwnEnds::on_barred(Time now, const Report& report, const std::string& process, bool is_healthy_in_soak) {
  const bool is_unfinished = report.phase == Phase::applying || report.phase == Phase::soaking;
  const Result result = report.phase == Phase::failed ? Result::failed
                        : is_unfinished               ? Result::going_back
                                                      : Result::orderly;
  runs_[report.prefix] = {report.started, result, now, now, process, is_healthy_in_soak};
  if (is_unfinished) runs_[report.prefix].unfinished.emplace(report).is_stopped = true;
}

OwnEnds::Result OwnEnds::result_after(Time now, const LastRun& last, const StepRollout& step) {
  const Report saved = decode<Report>(step.memory);
  const bool has_task_failed = !step.fault.empty() && has_begun(saved.phase) && step.done.starts_with(saved.trial);
  if (saved.phase == Phase::failed || has_task_failed) return Result::failed;
  if (has_left_trial_by_itself(saved) || step.has_gone_back.value_or(false)) return Result::orderly;
  if (!step.is_heartbeat && step.process != last.process) return Result::failed;
  const bool has_had_time = now > later(last.refused_since, kStepMax);
  if (step.is_stopping || has_had_time) return Result::orderly;
  return last.was_healthy_in_soak && !step.unhealthy.empty() ? Result::failed : Result::going_back;
}

void OwnEnds::on_refused_step(Time now, const StepRollout& step) {
  if (const auto found = runs_.find(step.prefix); found != runs_.end()) {
    LastRun& last = found->second;
    if (last.result == Result::going_back) last.result = result_after(now, last, step);
    last.last_step_at = now;
    if (!step.is_heartbeat) last.refused_since = std::min(last.refused_since, now);
    return;
  }
  // This agent has started since, so only the sync knows.
  const Report saved = decode<Report>(step.memory);
  const bool is_orderly =
      saved.prefix == step.prefix && saved.started != 0 && has_left_trial_by_itself(saved) && !has_failure(saved);
  if (is_orderly && runs_.size() < kRolloutsMax) runs_[step.prefix] = {saved.started, Result::orderly, now, now};
}

std::map<std::string, OrderlyEnd> OwnEnds::all(Time now) const {
  std::map<std::string, OrderlyEnd> ends;
  for (const auto& [prefix, last] : runs_) {
    if (last.result == Result::orderly)
      ends[prefix] = {.run = last.run, .ago = now - last.known_since, .is_announced = true};
  }
  return ends;
}

bool OwnEnds::lacks_orderly_end(const std::string& prefix) const {
  const auto found = runs_.find(prefix);
  return found != runs_.end() && found->second.result != Result::orderly;
}

std::optional<Report> OwnEnds::unfinished_report(const std::string& prefix) const {
  return lacks_orderly_end(prefix) ? runs_.at(prefix).unfinished : std::nullopt;
}

bool OwnEnds::may_have_failed(Time now, const std::string& prefix) const {
  const auto found = runs_.find(prefix);
  if (found == runs_.end()) return false;
  const LastRun& last = found->second;
  return last.result == Result::failed ||
         (last.result == Result::going_back && now - last.last_step_at >= kStepMax);
}

std::uint64_t OwnEnds::failed_run(Time now, const std::string& prefix) const {
  return may_have_failed(now, prefix) ? runs_.at(prefix).run : 0;
}

}  // namespace hearsay::services::rollout
