// What operators see of each member. All of it comes from that member's own report, or from its absence.
#pragma once

#include "services/rollout/judge.h"

namespace hearsay::services::rollout {

// The verdict's rollout with Rollout::members, other_stages, ended_in_trial, may_return and untried_groups. The
// verdict is that of Facts::shown().
Rollout with_member_rows(const Facts& facts, const Verdict& verdict);

}  // namespace hearsay::services::rollout
