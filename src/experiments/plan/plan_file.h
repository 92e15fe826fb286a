// Makes the plans of `hearsay sim` from keys and values. Plan files, command lines and sweeps all use this.
//
//   [cluster]                 nodes, seed, for, profile, family
//   [network]                 latency, jitter, sigma, loss, bandwidth ...
//   [[zone]]                  name = "eu", nodes = 5: the next five nodes
//   [[link]]                  from = "eu", to = "us", latency = "80ms": zones or nodes, both ways
//   [[fault]]                 what = "crash", at = "20s", node = 3
//   [measure]                 from, until: when traffic and counters count; figures: the ones to show
//   [expect]                  detection.all_s = "<= 15": limits on figures (experiments/plan/expect)
//   [sweep]                   what `hearsay sim sweep` repeats (experiments/sweep/sweep_table)
//   [swim] [serf] [contact]   settings of every node, as in the agent's configuration
//   [limits], packet_bytes, compression, label
//
// A later value of a key replaces an earlier one. So the values of the command line come after those of the file.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/config.h"
#include "experiments/plan/expect.h"
#include "sim/cluster/plan.h"

namespace hearsay::experiments {

// Values and where they were given, in order. Keys have dots: "cluster.nodes", "network.loss", "fault[0].at".
// "cluster." may be left out. A fault may also be one text as on the command line: key "fault", value "crash
// 3@20s". So may a link, for one direction: key "link", value "0-2:3-9 latency=80ms,loss=0.1".
struct PlanValues {
  std::vector<agent::Given> values;
  std::vector<agent::ConfigError> errors;  // why the file could not be read
};
PlanValues read_plan_file(const std::string& path);
// `name` is used for the file in errors.
PlanValues read_plan_text(std::string_view toml, std::string_view name);

struct LoadedPlan {
  sim::ClusterPlan plan;
  std::vector<agent::ConfigError> errors;  // all that is wrong, with file and line or flag; empty: the plan can run
  std::vector<std::string> figures;        // the ones to show; empty: all
  std::vector<Expectation> expectations;
};
// All values may be texts ("0.05", "12"). `agent_file`: an agent's configuration whose settings are used.
// `memory_bytes`: the available memory, if not that of this machine (experiments/plan/memory).
LoadedPlan make_plan(const std::vector<agent::Given>& values, const std::optional<std::string>& agent_file = {},
                     std::optional<double> memory_bytes = {});

// The source of a plan as given on a command line: a file, and values that override it.
struct PlanSource {
  std::optional<std::string> file;
  std::vector<agent::Given> values;
  std::optional<std::string> agent_file;  // an agent's configuration
};
LoadedPlan load_plan(const PlanSource& source);

// The full name of a key: "cluster.nodes" for "nodes", "profile" for "cluster.profile".
std::string plan_key(const std::string& key);

}  // namespace hearsay::experiments
