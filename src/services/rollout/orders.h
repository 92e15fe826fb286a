// What an operator's order does to the records of a run. Nothing else ends a halt, except a new version.
#pragma once

#include "services/rollout/judge.h"

namespace hearsay::services::rollout {

// Facts::shown() after the order; `verdict` is about that run. Errors: not_found, wrong_state.
Result<Run> run_after(const ControlRollout& control, const Facts& facts, const Verdict& verdict);

}  // namespace hearsay::services::rollout
