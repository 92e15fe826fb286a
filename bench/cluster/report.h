// Prints the figures of all runs beside recorded ones of peers, as a table or as JSON.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "cluster/experiment.h"

namespace hearsay::bench {

struct Run {
  std::string subject;  // "sockets", "virtual time", or a peer
  std::size_t nodes = 0;
  unsigned number = 1;
  double load_before = 0;  // the machine's load average over one minute
  Figures figures;
};

// Figures of a peer from an earlier measurement.
struct Recorded {
  std::string_view subject;
  std::size_t nodes;
  Figures figures;
};
const std::vector<Recorded>& recorded();

// One table for each number of nodes. A cell has the median of the runs, with minimum and maximum if they differ.
std::string table_of(std::span<const Run> runs);
std::string json_of(const Plan& plan, std::span<const Run> runs);

// Formats figures as one line, so that a measured process can send them to its parent.
std::string line_of(const Figures& figures);
// Empty if the line cannot be parsed.
Figures figures_of(const std::string& line);

}  // namespace hearsay::bench
