// How much memory simulated clusters need, and how much this machine has. Plans that need too much are refused,
// and sweeps decide by it how many runs they start at once.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sim/cluster/plan.h"

namespace hearsay::experiments {

// The peak of a run, while all nodes join. Measured: docs/simulation.md, "Time and memory", has the figures and
// the command. First what a node knows of another one, then the node itself.
inline constexpr double kBytesPerPair = 1000;
inline constexpr double kBytesPerPairJoined = 250;  // if they know each other from the start
inline constexpr double kBytesPerNode = 64 * 1024;

// The approximate need of a run in bytes, including nodes that join later.
double cluster_bytes(const sim::ClusterPlan& plan);

// How many bytes this process can take without swapping: what the system has available, or less if a control group
// (a container, a systemd unit) allows less. None if neither is known. `root` is put before all paths.
std::optional<double> available_memory(const std::string& root = "");

// "0.25 GiB", "24 GiB".
std::string gib_text(double bytes);

}  // namespace hearsay::experiments
