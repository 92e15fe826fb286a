// What the others believe of a member that has lost its permission (Participant::barred_word). A member that has
// begun could also halt the version by falling silent, so its word on that trial gives it no new power.
#pragma once

#include "services/rollout/facts.h"

namespace hearsay::services::rollout {

// It has published this report. `has_turn`: by the plan, it may have begun the trial of that report.
void believe_barred_report(Participant& member, const Report& told, bool has_turn);
// Its hand-over says that its trial has failed in this run. The report of that may not have spread yet.
void believe_failed_run(Participant& member, std::uint64_t run);

}  // namespace hearsay::services::rollout
