// An invariant, checked with every change that a node reports, and once more at the end. One invariant per file.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "hearsay/notice.h"
#include "hearsay/state.h"
#include "sim/cluster/plan.h"
#include "sim/driver/simulated_cluster.h"

namespace hearsay::sim {

// What was found, with the time and the invariant's name. Only the first findings are kept.
class Findings {
 public:
  static constexpr std::size_t kMax = 20;
  void add(std::string finding) {
    ++count_;
    if (all_.size() < kMax) all_.push_back(std::move(finding));
  }
  const std::vector<std::string>& all() const { return all_; }
  std::size_t count() const { return count_; }

 private:
  std::vector<std::string> all_;
  std::size_t count_ = 0;
};

class Checker {
 public:
  virtual ~Checker() = default;
  virtual const char* name() const = 0;
  // When the next start happens, or when the input for the next change has arrived. A slow node reads it later.
  virtual void on_moment(Duration) {}
  // This node's process starts with empty memory.
  virtual void on_start(Place) {}
  // Its process has ended.
  virtual void on_end(Place) {}
  // A node with these settings says this.
  virtual void on_notice(const Config&, const Notice&) {}
  // `observer` reports this change. Returns what is wrong with it; empty: nothing.
  virtual std::string on_change(Place observer, const MemberChange& change) = 0;
  // What `observer` knows of a node's state has changed to this.
  virtual std::string on_state(Place, const NodeState&) { return {}; }
  // The application of `observer` gets this event.
  virtual std::string on_event(Place, const UserEvent&) { return {}; }
  // The disk of this node stores this of the shared configuration; null: all of it is lost.
  virtual std::string on_disk(Place, const KvToKeep*) { return {}; }
  // Checks one running node, now and then and at the end.
  virtual std::string look(const SimulatedCluster&, Place) { return {}; }
};

// No node sees a member's incarnation go back, unless the member was gone and is back at another address.
std::unique_ptr<Checker> incarnation_grows();
// A member that was accused or declared dead at an incarnation is alive again only at a higher one; likewise a
// left member. In the heartbeat protocol this holds only for members that left.
std::unique_ptr<Checker> alive_needs_newer_news(Family family);
// Own verdicts need failed probes or an expired suspicion. Relayed ones need an accuser.
std::unique_ptr<Checker> verdicts_have_evidence();
// No node believes an accusation of itself.
std::unique_ptr<Checker> nobody_accuses_itself();
// A node with a zone suspects no member of another one, and believes its death only if its own zone says so.
std::unique_ptr<Checker> zones_judge_their_own(const ClusterPlan& plan);
// Queues, tables and streams stay within their limits.
std::unique_ptr<Checker> bounds_hold();
std::string broken_bound(const NodeInfo& info, const Limits& limits);

// An accusation that is older than a refutation has no effect.
std::unique_ptr<Checker> refutation_wins();
// A member that was forgotten while its process was gone stays forgotten until it runs again.
std::unique_ptr<Checker> nothing_forgotten_returns();
// What a node knows of a state only grows: by (generation, life, version).
std::unique_ptr<Checker> states_grow();
// A node that knew that a key did not exist at some version is not told of an older write of it.
std::unique_ptr<Checker> nothing_deleted_returns();

// The catalogue of a node has exactly the instances that members publish, as this node knows them.
std::unique_ptr<Checker> services_are_published();

// No application gets the same event twice in one run of its node.
std::unique_ptr<Checker> events_come_once();

// On one disk, only a later version replaces a key of the shared configuration.
std::unique_ptr<Checker> kept_keys_grow();
// A key that was deleted there, or forgotten as dead, does not come back.
std::unique_ptr<Checker> kept_deletions_stay();
// No disk drops an entry that somebody wrote, unless that key was written again later.
std::unique_ptr<Checker> kept_writes_stay();

// Checked elsewhere: agreement at the end (checkers/agreement.h), and that inputs determine everything
// (sim/driver/recorder).
std::vector<std::unique_ptr<Checker>> all_checkers(Family family);

}  // namespace hearsay::sim
