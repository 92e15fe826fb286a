// An experiment with a whole cluster. Command lines, scenario files, the swarm and sweeps make plans;
// sim/cluster/cluster runs them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "hearsay/config.h"
#include "sim/driver/network.h"
#include "sim/faults/faults.h"

namespace hearsay::sim {

// A group of nodes with a name. The range includes its ends.
struct Zone {
  std::string name;
  Place first = 0;
  Place last = 0;
};

struct ClusterPlan {
  std::size_t nodes = 10;                    // 2 .. kClusterNodesMax
  bool joined = false;                       // they know each other from the start; otherwise all join node 0
  Config config = Config::of(Profile::lan);  // of every node; its number gives name and address
  Network::Options network;
  std::uint64_t seed = 1;
  Duration duration = std::chrono::seconds(60);  // after the cluster has settled
  Duration settle_max = std::chrono::seconds(120);
  // How much longer the run may take if the nodes disagree at its end. On a bad network some member is suspected
  // and refutes again and again, so the end may come at a bad moment.
  Duration patience{};
  std::vector<Fault> faults;
  // Traffic and counters are counted between these two times of the plan's clock, both in whole seconds. No end:
  // until the end of the run.
  Duration count_from{};
  std::optional<Duration> count_until{};
  // The inputs of this node are recorded. A new node that gets them must do the same (sim/driver/recorder).
  std::optional<Place> taped{};
  std::vector<Zone> zones{};
  bool zoned = false;  // the nodes know their zones (Config::zone); otherwise only the network has them
  // The nodes keep data directories as agents do (sim/cluster/agents). Voters, services and some faults imply it.
  bool data_dirs = false;
  Duration disk_delay = std::chrono::milliseconds(5);  // the average time of a write to a data directory
  std::size_t voters = 0;                              // the first nodes elect one of themselves
  std::size_t services = 0;                            // the first nodes offer an instance of one service
  std::size_t ephemeral = 0;                           // this many of `nodes`, counted from the end, are ephemeral
  bool identities = false;                             // the nodes adopt identities once all have joined
  bool thief = false;                                  // ... and somebody lies with a stolen one
  bool limited_roles = false;                          // ... and only the first one may write every key
  std::size_t without_sync = 0;                        // this many nodes take no part in rollouts: n1, n3, ...
  bool tagged_versions = false;   // half of the versions change only a file that n2, n5, ... do not get
  bool grouped_versions = false;  // the others also change a file that only some nodes get
  bool vacant_groups = false;     // ... and those are only nodes that join later
  bool slow_services = false;     // after a machine's start, its service may be unhealthy for longer than a soak
  bool slow_commands = false;     // a sync may be busy with a version for longer than others wait for a silent one
  bool agents_end_alone = false;  // most agents stop, leave or crash while their machines and syncs keep running
  bool boot_scripts = false;      // machines with files run `--once --last-good` before their sync
  bool one_deployer = false;      // with limited roles: only the first node may write versions and their records
  Duration rollout_soak = std::chrono::seconds(3);
  Duration rollout_max{};  // a good version must pass within this time, and not stay blocked; zero: no limit
};
bool has_data_dirs(const ClusterPlan& plan);
bool has_fault(const ClusterPlan& plan, Fault::What what);
// Nobody invites later nodes, and there is no shared key to change.
bool can_have_identities(const ClusterPlan& plan);
// Config::zone of this node.
std::string zone_of(const ClusterPlan& plan, Place place);
// Some fault writes the shared configuration, so all nodes keep it on disk.
bool writes_kv(const ClusterPlan& plan);
// The first nodes, and those that join later.
std::size_t nodes_in_all(const ClusterPlan& plan);
inline constexpr std::size_t kClusterNodesMax = 20000;

// All that is wrong with a plan; empty: it can run. Keys are those of plan files, such as "cluster.nodes" and
// "fault[2].at", and those of the agent's configuration.
std::vector<ConfigFault> validate_plan(const ClusterPlan& plan);

}  // namespace hearsay::sim
