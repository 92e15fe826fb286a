// A run together with its queue, which is all that a verdict follows from.
#pragma once

#include "services/rollout/queue.h"
#include "services/rollout/watched_run.h"

namespace hearsay::services::rollout {

struct JudgedRun : WatchedRun {
  const Queue& queue;
};

}  // namespace hearsay::services::rollout
