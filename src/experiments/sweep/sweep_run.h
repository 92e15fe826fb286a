// Does the runs of a sweep on all cores and, under mpirun, on all ranks. Which of them did a run makes no
// difference.
//
// Rank 0 has the list of runs and gets all rows. The others ask for runs and return rows, as text messages:
//   to rank 0:   "hello ok DESCRIPTION" or "hello fault WHY"; then "want N", "row LINE", "error WHY",
//                "interrupted", "bye"
//   from rank 0: "go" or "no", then "run N N N" (answer to each want and row; no numbers: that was all), "stop"
#pragma once

#include <functional>
#include <vector>

#include "experiments/parallel/ranks.h"
#include "experiments/sweep/sweep.h"

namespace hearsay::experiments {

struct SweepEnd {
  bool interrupted = false;
  std::optional<Error> error;
};

// `on_row` is called once for each run, in any order, on this thread. Its error ends the sweep. `on_progress` is
// called about ten times per second with the number of runs done, including fractions of running ones. If it
// returns false, the sweep ends. `ranks` may be null.
SweepEnd run_sweep(const Sweep& sweep, const std::vector<std::size_t>& todo, unsigned jobs, const Ranks* ranks,
                   const std::function<Result<void>(std::size_t, const Row&)>& on_row,
                   const std::function<bool(double)>& on_progress);

// For rank 0, before run_sweep: checks that all ranks understood the same options, and returns an error if not.
// `has_error`: rank 0 itself cannot run the sweep.
std::optional<Error> agree(const Ranks& ranks, const Sweep& sweep, bool has_error);
// For all other ranks. `error`: what is wrong with the options here.
void serve(const Ranks& ranks, const Sweep& sweep, unsigned jobs, const std::string& error,
           const std::function<bool()>& interrupted);

}  // namespace hearsay::experiments
