// Everything that halts a version without an operator. Each function returns the record of that halt.
#pragma once

#include "services/rollout/judged_run.h"

namespace hearsay::services::rollout {

// A member or a witness has said that a trial has failed.
std::optional<End> find_reported_failure(const JudgedRun& judged);
// A member has fallen silent after it had begun, as this node or a witness has seen.
std::optional<End> find_lost_member(const JudgedRun& judged);

// The others need a plan.

// A version that shuts its machine down in order would otherwise pass for a scale-in, on one member after another.
std::optional<End> find_repeated_shutdown(const JudgedRun& judged);
// The same in the turns of late members.
std::optional<End> find_repeated_late_shutdown(const JudgedRun& judged);
// One that does so only after the soak would otherwise be tried for as long as new machines come.
std::optional<End> find_repeated_setback(const JudgedRun& judged);
// One more shutdown would halt the version. That is a sign of its fault only if machines stay up without it, so a
// scale-in gets the time to end, or to show itself on other members.
bool awaits_calm(const JudgedRun& judged);
bool has_shutdown_in_trial_within(const JudgedRun& judged, Duration time);
// An autoscaler ends unhealthy machines in order, and may do so before their time to recover is over. A scale-in
// can hit a few in that time, too. So they do not halt the version, but still count towards the share that must
// pass, and a group needs a member that has passed. As after a failure, a skip alone does not change that.
// REQUIRES: all members of the queue have passed.
std::optional<End> find_unhealthy_majority(const JudgedRun& judged, const Plan& revised);

}  // namespace hearsay::services::rollout
