// What the engine tells the service about a step that this member's role does not allow (own_end.h).
#pragma once

#include "hearsay/rollouts.h"

namespace hearsay::services::rollout {

struct NoteRefusedStep {
  struct Answer {};
  StepRollout step;
};

}  // namespace hearsay::services::rollout
