// Runs the trials of an epidemic on all cores, one per thread at a time. Which thread ran a trial makes no
// difference.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "experiments/epidemic/trial.h"

namespace hearsay::experiments {

struct TrialRun {
  std::vector<epidemic::Trial> trials;  // by number, without interrupted ones
  epidemic::Arrivals arrivals;          // of the finished trials
  double seconds = 0;
  unsigned threads = 1;
  bool interrupted = false;
};

// `on_progress` is called about ten times per second with the share that is done. If it returns false, the run ends
// early.
TrialRun run_trials(const epidemic::Settings& settings, unsigned threads_max,
                    const std::function<bool(double)>& on_progress);

}  // namespace hearsay::experiments
