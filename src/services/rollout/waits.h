// Tells operators what a rollout is waiting for, and whether that blocks it.
#pragma once

#include "services/rollout/judged_run.h"

namespace hearsay::services::rollout {

struct Wait {
  std::string reason;
  Rollout::Cause cause = Rollout::Cause::none;  // none: the rollout is running
};

// This node does not know the fleet.
Wait wait_for_fleet(const Facts& facts);
// This member has ended in its turn.
Wait wait_for_going_back(const std::string& name);
// The version has no plan yet.
Wait wait_for_plan(const JudgedRun& judged);
// The queue lacks its share.
Wait wait_for_share(const JudgedRun& judged);
// See OtherRunsTurns.
Wait wait_for_other_run(const JudgedRun& judged);
// For the members whose turn has come. While a record is due, their silence does not block it.
Wait wait_in_stage(const JudgedRun& judged, bool is_record_due);
// A sync that runs a command takes no steps, so it confirms no turn. None: no such member holds up the stage.
std::optional<Wait> wait_for_busy_members(const JudgedRun& judged, const std::set<std::string>& unconfirmed_by);
// After the last turn, for a member that cannot take the version. None: the rollout is done.
std::optional<Wait> wait_at_end(const JudgedRun& judged);
// What the operator must know about a run that is done. Empty: nothing.
std::string remark_on_result(const Run& run);
// What to add to the reason of a rollout that is blocked by this cause.
std::string further_advice(const JudgedRun& judged, Rollout::Cause cause);

}  // namespace hearsay::services::rollout
