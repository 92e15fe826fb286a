// Runs many independent tasks on all cores. The result does not depend on which thread did a task.
#pragma once

#include <cstddef>
#include <functional>

namespace hearsay::experiments {

// Calls work(0) .. work(count - 1), each once, on this many threads. `on_progress` is called about ten times per
// second with the share that is done, 0 to 1. If it returns false, no further task begins. Returns true if all were
// done.
bool run_workers(std::size_t count, unsigned threads, const std::function<void(std::size_t)>& work,
                 const std::function<bool(double)>& on_progress);

// One for each core of this machine.
unsigned threads_here();

}  // namespace hearsay::experiments
