// Creates the nodes of an experiment and applies its faults: starts, joins, crashes, pauses, partitions. Faults
// happen at their times on the plan's clock. sim/measure/measure measures the consequences.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "hearsay/kv.h"
#include "sim/cluster/agents.h"
#include "sim/cluster/plan.h"
#include "sim/driver/simulated_cluster.h"
#include "sim/measure/measure.h"

namespace hearsay::sim {

class FaultInjector {
 public:
  FaultInjector(const ClusterPlan& plan, Measurements& measurements);

  SimulatedCluster& cluster() { return cluster_; }
  const SimulatedCluster& cluster() const { return cluster_; }
  // Null unless the plan has data directories.
  Agents* agents() { return agents_.get(); }

  // Called just before a node's process starts with empty memory, and just before it ends.
  std::function<void(Place)> on_start;
  std::function<void(Place)> on_crash;
  // A write of the shared configuration is complete. `key` is its first key.
  std::function<void(Place, const std::string& key, const KvVersion&)> on_written;
  // Called once when the last fault has ended.
  std::function<void()> on_healed;
  std::function<void(const std::string&)> on_fault;

  // Starts all nodes of the plan. All others join node 0, unless they know each other from the start.
  void start();
  void begin() {
    zero_ = cluster_.elapsed();
    begun_ = true;
    if (agents_) agents_->begin();
  }
  Duration clock() const { return cluster_.elapsed() - zero_; }
  // Runs until the clock shows this time, and applies the faults up to then.
  void run_until(Duration until);
  // Call it for every notice. A node that has left ends at the end of run_until. A node whose join failed after
  // the clock's zero tries another member some seconds later, like an agent.
  void heard(Place place, const Notice& notice);

  // The nodes that this node contacts without knowing them as members: its seed, and those that it tries to join.
  std::vector<Place> contacts(Place place) const;
  // Up, not paused, and not about to leave: all nodes should see it as alive.
  bool runs(Place place) const;
  std::optional<Place> place_of(std::string_view name) const;

 private:
  struct Moment {
    Duration at;
    std::function<void()> happens;
  };
  struct Actor {
    bool paused = false;
    std::uint64_t leaves = 0;  // the command that told it to leave; 0: none
    bool has_left = false;
    bool stops = false;  // it is ending in order
    // The rest models a disk, for plans without data directories.
    std::uint32_t incarnation = 1;  // what it had reserved when it ended
    std::uint32_t generation = 1;   // of its own state, likewise
    LamportTime lamport{1};         // as stored on its disk, like the next two
    LamportTime event_time{1};
    LamportTime query_time{1};
    bool has_disk = true;  // and what it stored there still exists
  };

  void plan_fault(const Fault& fault, const base::Rng& rng);
  void say(Place place, const char* what) {
    if (on_fault) on_fault(cluster_.config(place).name + " " + what);
  }
  void plan_at(Duration at, std::function<void()> happens) { moments_.push_back({at, std::move(happens)}); }
  // Calls turn(true) when the fault begins, and turn(false) when it ends, if it does.
  void plan_while(const Fault& fault, const std::function<void(bool on)>& turn);
  struct End {
    bool for_ever = false;
    bool power = false;  // together with its machine
    Duration takes{};    // until its memory is freed
    bool in_order = false;
  };
  void plan_crash(Duration at, Place place, const End& end);
  Place add_node(std::span<const Member> known = {}, std::optional<Place> replaces = {});
  void start_joined();
  void join(Place place, Place contact);
  void save(Place place);
  void crash(Place place, const End& end);
  // Ends in order, as when a new release is installed. REQUIRES: the plan has data directories.
  void stop(Place place, bool for_ever = false);
  enum class Disk : std::uint8_t { kept, wiped, restored };
  void restart(Place place, Disk disk);
  void restart_agent(Place place, Disk disk);
  // The node does what an application or an operator asks of it.
  void act(const Fault& fault, const base::Rng& rng);
  void leave(Place place);
  void change_tags(Place place);
  void write_state(Place place, base::Rng rng);
  void write_kv(Place place, base::Rng rng);
  void fire_event(Place place, base::Rng rng);
  void ask_query(Place place, base::Rng rng);
  void pause(Place place);
  void resume(Place place);
  void plan_swizzle(const Fault& fault, base::Rng rng);
  void plan_mass_restart(const Fault& fault, base::Rng rng);
  void plan_power_cut(const Fault& fault, base::Rng rng);
  // These are in sim/faults/churn.cc.
  void plan_churn(const Fault& fault, base::Rng rng);
  Place add_visitor(bool recycles_address);
  enum class Departure : std::uint8_t { stop, leave, crash, power_off };
  void end_visit(Place place, Departure how);
  std::vector<Place> pick_share(double share, base::Rng& rng) const;
  std::optional<Place> anybody_but(Place place) const;
  void join_anybody(Place place);
  void replace_seed();
  void cut_one_way(Place from, Place to, bool blocked);
  void cut_link(Place left, Place right, bool blocked);
  void cut(const Fault& fault, bool blocked);
  void reject(const Fault& fault, bool rejected);

  const ClusterPlan& plan_;
  Measurements& measurements_;
  SimulatedCluster cluster_;
  std::unique_ptr<Agents> agents_;
  std::vector<Member> known_;  // sorted by name; all nodes know them from the start
  std::vector<Actor> actors_;
  std::vector<Moment> moments_;  // sorted by time
  std::size_t next_moment_ = 0;
  std::uint64_t commands_ = 0;
  bool begun_ = false;
  bool healed_ = false;
  bool has_replaced_seed_ = false;
  std::map<std::uint64_t, std::string> writes_;  // first keys of writes, by command
  struct OpenJoin {
    Place place = 0;
    Place contact = 0;
  };
  std::map<std::uint64_t, OpenJoin> joins_;  // requested since the clock's zero, by command
  std::map<Place, Duration> join_again_;     // when
  std::vector<Place> departed_;              // visitors whose addresses have not been given to another
  std::vector<Place> killed_;                // by a deadly version
  Duration zero_{};
};

}  // namespace hearsay::sim
