#include <algorithm>

#include "sim/swarm/swarm.h"

namespace hearsay::sim {

Verdict judge(const ClusterPlan& plan) {
  auto report = run_cluster(plan, [](double) { return true; });
  auto wrong = std::move(report.violations);
  if (!report.settled) wrong.push_back("the nodes did not all join within the time to settle");
  if (!report.avoidable.empty()) wrong.push_back("after all faults ended: " + report.avoidable);
  return {std::move(wrong), report.avoidable.empty() && !report.agreed};
}

namespace {
bool is_calm(const Network::Options& network) {
  return network.loss + network.sigma + network.duplicate + network.reorder + network.corrupt + network.refuse +
                 network.reset + network.stall ==
             0 &&
         network.jitter == Duration{} && network.bandwidth == 0 && network.special.empty();
}
}  // namespace

ClusterPlan shrink(ClusterPlan plan, std::size_t tries) {
  const auto fails = [&](const ClusterPlan& candidate) {
    return tries > 0 && tries-- > 0 && validate_plan(candidate).empty() && !judge(candidate).wrong.empty();
  };
  for (bool smaller = true; smaller && tries > 0;) {
    smaller = false;
    for (std::size_t i = plan.faults.size(); i-- > 0;) {
      ClusterPlan candidate = plan;
      candidate.faults.erase(candidate.faults.begin() + static_cast<std::ptrdiff_t>(i));
      if (!plan.zones.empty() && plan.zones.back().last >= nodes_in_all(candidate)) continue;
      if (!fails(candidate)) continue;
      plan = std::move(candidate);
      smaller = true;
    }
    ClusterPlan fewer = plan;
    --fewer.nodes;
    if (plan.zones.empty() && fails(fewer)) {
      plan = std::move(fewer);
      smaller = true;
    }
    for (const auto feature : {&ClusterPlan::voters, &ClusterPlan::services}) {
      ClusterPlan without = plan;
      without.*feature = 0;
      if (plan.*feature == 0 || !fails(without)) continue;
      plan = std::move(without);
      smaller = true;
    }
    ClusterPlan calm = plan;
    calm.network = {};
    calm.network.latency = plan.network.latency;
    if (!is_calm(plan.network) && fails(calm)) {
      plan = std::move(calm);
      smaller = true;
    }
  }
  return plan;
}

}  // namespace hearsay::sim
