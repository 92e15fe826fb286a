// One thing that applications and operators do with simulated agents, and the checks of what docs/guarantees.md
// promises about it. One feature per file.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/rng.h"
#include "hearsay/node.h"
#include "sim/faults/faults.h"
#include "sim/measure/report.h"

namespace hearsay::sim {

class Agents;

class Feature {
 public:
  explicit Feature(Agents& agents) : agents_(agents) {}
  virtual ~Feature() = default;
  Feature(const Feature&) = delete;
  Feature& operator=(const Feature&) = delete;

  // The agent reads its configuration, before its data directory.
  virtual void configure(Place, Config&) {}
  virtual void provide(Place, Resources&) {}
  // Its node runs, and has not joined yet.
  virtual void on_started(Place) {}
  // `hearsay wait` would return now.
  virtual void on_ready(Place) {}
  // It is told to stop or to leave, and takes no more writes.
  virtual void on_handing_over(Place) {}
  // It has reported that no write will be lost with it.
  virtual void on_handed_over(Place) {}
  // It will end in order within moments.
  virtual void on_stopping(Place) {}
  // Its process ends; its node can still be read. Its writes and its calls of Agents::later end with it.
  virtual void on_ended(Place, bool /*in_order*/) {}
  // Its machine loses its power. If its process was running, on_ended() follows.
  virtual void on_power_off(Place) {}
  // While it was down, its data directory was wiped, or replaced by a backup.
  virtual void on_directory_replaced(Place, bool /*by_backup*/) {}

  // The plan says that Fault::place, which runs, does something. Returns true if this feature has done it.
  virtual bool act(const Fault&, base::Rng) { return false; }
  virtual void on_notice(Place, const Notice&) {}
  // After each input of a node. It must be quick.
  virtual void on_input(Place) {}
  virtual void on_datagram(Place /*from*/, Place /*to*/, ByteView) {}
  virtual void each_second() {}

  // After the faults have ended: what these running nodes, which can all reach each other, do not agree on; empty:
  // nothing. It is asked each second, until all agree or ClusterPlan::patience is over.
  virtual std::string disagreement(const std::vector<Place>& /*together*/) { return {}; }
  virtual void fill(ClusterReport&) {}

 protected:
  Agents& agents_;
};

// An operator's force-leave and prune reach all members.
std::unique_ptr<Feature> removal_feature(Agents& agents);
// Operators change settings while the agent runs.
std::unique_ptr<Feature> reload_feature(Agents& agents);
// Queries and their handlers.
std::unique_ptr<Feature> query_feature(Agents& agents);
// Instances of a service, and their health (ClusterPlan::services).
std::unique_ptr<Feature> health_feature(Agents& agents);
// A leader that voters elect (ClusterPlan::voters).
std::unique_ptr<Feature> election_feature(Agents& agents);
// Announcements of files, and who has them.
std::unique_ptr<Feature> file_feature(Agents& agents);
// Changes of the encryption keys.
std::unique_ptr<Feature> key_feature(Agents& agents);
// Members have keys of their own (ClusterPlan::identities).
std::unique_ptr<Feature> identity_feature(Agents& agents);
// Somebody lies with a stolen key (ClusterPlan::thief).
std::unique_ptr<Feature> theft_feature(Agents& agents);
// A running member lies on its streams (ClusterPlan::thief, with limited roles).
std::unique_ptr<Feature> lying_member_feature(Agents& agents);
// Owners revoke members and change roles (ClusterPlan::identities, without a thief).
std::unique_ptr<Feature> restriction_feature(Agents& agents);
// The admitter narrows the roles of members that have written (ClusterPlan::limited_roles).
std::unique_ptr<Feature> role_change_feature(Agents& agents);
// Versions that are applied in stages.
std::unique_ptr<Feature> rollout_feature(Agents& agents);
// Events and their handlers.
std::unique_ptr<Feature> event_feature(Agents& agents);
// Short-lived members.
std::unique_ptr<Feature> visit_feature(Agents& agents);
// Tables that are full of the past.
std::unique_ptr<Feature> old_age_feature(Agents& agents);
// Writes of the shared configuration.
std::unique_ptr<Feature> kv_feature(Agents& agents);

}  // namespace hearsay::sim
