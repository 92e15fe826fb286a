// The results of `hearsay sim cluster` for people and programs: tables, JSON, CSV, and a page with plots.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "console/terminal.h"
#include "experiments/plan/expect.h"
#include "sim/cluster/cluster.h"

namespace hearsay::experiments {

// What a run cost on this machine. Everything else in a report repeats with the seed.
struct SimCost {
  double wall_s = 0;
  double settle_wall_s = 0;    // the part until the plan's clock started
  double measured_wall_s = 0;  // the part while it ran
  double memory_mib = 0;       // peak of this process
};

struct ClusterRun {
  sim::ClusterPlan plan;
  sim::ClusterReport report;
  SimCost cost;
  std::string command;               // repeats the run
  std::vector<std::string> figures;  // the ones to show; empty: all
  std::vector<Verdict> verdicts;     // about the expectations; empty: there were none, or the run did not finish
};

// The figures of the report and of the cost, in one list.
std::vector<sim::Figure> figures_of(const ClusterRun& run);

void print_cluster(const ClusterRun& run, console::Terminal& terminal);
boost::json::object cluster_json(const ClusterRun& run);
// One line of names and one of values: all figures, nodes, seed and trace hash.
std::string cluster_csv(const ClusterRun& run);
// One line of names, then one for each interval: what a node sent per second.
std::string traffic_csv(const sim::ClusterReport& report);

// One HTML file, without scripts and external files.
std::string cluster_html(const ClusterRun& run);

// When all had joined: "from the start", "after 1.2 s", "not within 2m", "not yet when it was interrupted".
std::string joined_when(const ClusterRun& run);

// The chosen figures; or all except those that the reports show anyway (settled, agreed, violations).
std::vector<sim::Figure> shown_figures(const ClusterRun& run);

// "00ff00ff00ff00ff".
std::string hash_text(std::uint64_t value);
using sim::seconds_of;

}  // namespace hearsay::experiments
