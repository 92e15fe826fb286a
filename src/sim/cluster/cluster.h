// Runs a whole cluster under virtual time, with faults at given times, and reports the results.
//
// All nodes join node 0. When all know each other (or settle_max is over), the plan's clock starts at zero. Then
// faults happen, and traffic and mistakes are counted, until `duration` is over. Everything derives from the seed,
// so the same plan gives the same report and the same trace hash.
#pragma once

#include <functional>
#include <string>

#include "hearsay/notice.h"
#include "sim/cluster/plan.h"
#include "sim/measure/report.h"

namespace hearsay::sim {

// Runs the plan. REQUIRES: validate_plan(plan) is empty. `on_progress` is called with the share that is done: 0
// while the nodes join and when the plan's clock starts, then after each virtual second, 1 at the end. If it
// returns false, the run ends, and the report says so.
//
// `watch` is told everything that happens. Times are on the plan's clock, or since the start while nodes join.
struct Watch {
  std::function<void(Duration at, bool joining, Place, const Notice&)> notice{};
  std::function<void(Duration at, bool joining, Place from, Place to, ByteView, bool lost)> datagram{};
  std::function<void(Duration at, const std::string& what)> fault{};
};
ClusterReport run_cluster(const ClusterPlan& plan, const std::function<bool(double done)>& on_progress,
                          const Watch& watch = {});

}  // namespace hearsay::sim
