#include "services/rollout/own_end.h"

#include "services/rollout/trial.h"

namespace hearsay::services::rollout {

void OwnEnds::on_refused_step(Time now, const StepRollout& step) {
  const Report saved = decode<Report>(step.memory);
  const bool has_failure = !saved.halted_trial.empty() || !saved.unknown_trial.empty();
  const bool is_orderly =
      saved.prefix == step.prefix && saved.started != 0 && has_left_trial_by_itself(saved) && !has_failure;
  if (is_orderly && runs_.size() < kRolloutsMax) runs_.try_emplace(step.prefix, saved.started, now);
}

std::map<std::string, OrderlyEnd> OwnEnds::all(Time now) const {
  std::map<std::string, OrderlyEnd> ends;
  for (const auto& [prefix, last] : runs_)
    ends[prefix] = {.run = last.run, .ago = now - last.known_since, .is_announced = true};
  return ends;
}

}  // namespace hearsay::services::rollout
