// The file of a sweep's runs: CSV with one line for each run, written as soon as the run is done. If the process
// is killed, the file is valid up to its last complete line, and the same sweep continues from there.
//
//   # hearsay 0.1.0, sweep of cluster       what the results depend on (Sweep::description), as comments
//   point,network.loss,seed,false_deaths    the columns
//   0,0,1,0                                 a run: its point, its settings, its seed, its figures; empty: none
//
// While the sweep runs, lines are in the order in which runs ended. When all are there, they are sorted by number.
// So the finished file does not depend on the number of workers or on interruptions.
#pragma once

#include <map>
#include <string>

#include "experiments/sweep/sweep.h"

namespace hearsay::experiments {

using Rows = std::map<std::size_t, Row>;  // by number of the run

std::string run_line(const Sweep& sweep, std::size_t run, const Row& row);
// The lines before the first run.
std::string results_head(const Sweep& sweep);
// Empty if the line is no run of this sweep.
std::optional<std::pair<std::size_t, Row>> parse_run_line(const Sweep& sweep, std::string_view line);
// A value as written in CSV, quoted if necessary.
std::string csv_text(std::string_view text);

class ResultsFile {
 public:
  ResultsFile() = default;
  ~ResultsFile();
  ResultsFile(const ResultsFile&) = delete;
  ResultsFile& operator=(const ResultsFile&) = delete;

  // Creates the file, or reads an existing one and drops an incomplete last line. Errors: the file is from another
  // sweep, somebody else is writing it, or the system refuses; then nothing has changed.
  [[nodiscard]] Result<Rows> open(const std::string& path, const Sweep& sweep);
  [[nodiscard]] Result<void> add(std::size_t run, const Row& row);
  // Call it when all runs are there: sorts them, in one atomic step.
  [[nodiscard]] Result<void> finish(const Rows& rows);

 private:
  const Sweep* sweep_ = nullptr;
  std::string path_;
  int fd_ = -1;
};

}  // namespace hearsay::experiments
