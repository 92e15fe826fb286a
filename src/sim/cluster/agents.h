// What agents do around their simulated nodes (ClusterPlan::data_dirs): they keep a data directory by the logic of
// real hosts (saving/keeper), and run the features of sim/features.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "saving/keeper.h"
#include "sim/cluster/plan.h"
#include "sim/driver/simulated_cluster.h"
#include "sim/driver/simulated_disk.h"
#include "sim/driver/toy_identity.h"
#include "sim/features/feature.h"
#include "sim/features/roles.h"

namespace hearsay::sim {

// Of the keys that short-lived members write.
inline constexpr const char* kVisitPrefix = "visits/";

class Agents final : public SimulatedCluster::Driver {
 public:
  // `runs`: see FaultInjector::runs.
  Agents(const ClusterPlan& plan, SimulatedCluster& cluster, std::function<bool(Place)> runs);

  // A promise is broken at this node.
  std::function<void(Place, const std::string& promise, const std::string& how)> found;
  // Adds a line about this node to the trace.
  std::function<void(Place, const std::string&)> say;
  // Switches off a machine, until the end of a Fault::What::deadly_rollout.
  std::function<void(Place)> kill_machine;

  // ---- for features ----

  WithdrawnKeys withdrawn_keys;
  std::map<Place, Duration> last_barred;  // when an operator's bar from rollouts was last in force

  const ClusterPlan& plan() const { return plan_; }
  SimulatedCluster& cluster() { return cluster_; }
  const Node& node(Place place) const { return cluster_.node(place); }
  bool runs(Place place) const { return runs_(place); }
  // On the plan's clock; zero while the nodes join.
  Duration clock() const { return zero_ ? cluster_.elapsed() - *zero_ : Duration{}; }
  SimulatedDisk& disk(Place place) { return agents_[place].disk; }
  // What its present run has started with.
  const Config& config(Place place) const { return agents_[place].config; }
  saving::Keeper& keeper(Place place) { return *agents_[place].keeper; }
  // It was added by Fault::What::churn.
  bool is_visitor(Place place) const { return agents_[place].is_visitor; }
  // Calls `work` in this process after a while, unless it ends before.
  void later(Place place, Duration after, std::function<void()> work) {
    cluster_.later(place, after, std::move(work));
  }
  // Gives the command that `make` returns for an id. `done` is called at its end, unless the process ends before.
  // Every command must end within kCommandTimeMax.
  using Done = std::function<void(const CommandDone&)>;
  CommandId command(Place place, const std::function<Command(CommandId)>& make, Done done = {});
  // The same for a command of a service.
  CommandId ask(Place place, std::any what, Done done = {});
  // A valid command has failed. That is a finding, unless a fault or the node's own end explains it.
  void on_refused(Place place, const Error& error);
  // Saves the state now, and calls `done` when it is on the disk.
  void when_saved(Place place, std::function<void()> done);

  // ---- for the fault injector ----

  void begin() { zero_ = cluster_.elapsed(); }
  void expect_visitor(Place place) { agents_[place].is_visitor = true; }
  // The node has just started. Returns whether it has remembered peers, which it joins.
  bool rejoin(Place place);
  // `done` may give inputs to the node.
  void hand_over(Place place, bool is_leaving, std::function<void()> done);
  // Hands over its events and writes, and saves. Then `end` is to end the process.
  void stop(Place place, std::function<void()> end);
  void on_power_off(Place place);
  void on_end(Place place, bool in_order);
  void back_up(Place place) { agents_[place].backup = agents_[place].disk.directory; }
  // REQUIRES: its process does not run.
  void replace_directory(Place place, bool by_backup);
  // Gives a replaced directory an early identity file. But no real backup has a visitor's write together with a
  // file from before that visitor's admission, so such a backup keeps its own.
  void set_identity_back(Place place, const Bytes& early);
  bool act(const Fault& fault, const base::Rng& rng);
  void on_notice(Place place, const Notice& notice);
  void on_input(Place place);
  void on_datagram(Place from, Place to, ByteView bytes);
  void each_second();
  std::string disagreement(const std::vector<Place>& together);
  void fill(ClusterReport& report);

 private:
  static constexpr Duration kCommandTimeMax = std::chrono::minutes(5);
  struct OpenCommand {
    Done done;
    Duration age{};  // while its node ran
  };
  struct Agent {
    SimulatedDisk disk;
    DataDirectory backup{};
    Config config{};
    std::unique_ptr<saving::Keeper> keeper{};
    std::vector<Bytes> configured_keys{};
    Time save_at = kNever;  // on the node's clock
    std::map<std::uint64_t, OpenCommand> commands{};
    bool is_visitor = false;
  };

  void before_start(Place place, Config& config, Resources& resources) override;
  void after_start(Place place) override;
  void save(Place place, const SaveKeys& save) override;
  void save(Place place, const SaveKv& save) override;
  void save_state(Place place);
  void plan_save(Place place);
  // Passes on the notices that have waited for the disk.
  void release_notices(Place place);
  void pass_on(Place place, const Notice& notice);

  const ClusterPlan& plan_;
  SimulatedCluster& cluster_;
  std::function<bool(Place)> runs_;
  base::Rng rng_;
  ToyIdentity crypto_;
  std::optional<Duration> zero_;
  std::deque<Agent> agents_;  // by place
  std::vector<std::unique_ptr<Feature>> features_;
  std::uint64_t commands_ = std::uint64_t{1} << 40;  // above those of the fault injector
};

}  // namespace hearsay::sim
