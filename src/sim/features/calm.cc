#include "sim/features/calm.h"

#include <algorithm>

namespace hearsay::sim {

std::vector<Fault> faults_between(const ClusterPlan& plan, Duration since, Duration at) {
  using What = Fault::What;
  static constexpr What kEveryday[] = {What::health, What::write, What::event,  What::query,  What::kv,
                                       What::file,   What::tags,  What::backup, What::rollout};
  const auto is_harmless = [&](const Fault& fault) {
    const bool ends = fault.lasts > Duration{} || kind_of(fault.what).lasts == FaultKind::Lasts::no;
    return fault.at > at || (ends && end_of(fault) + kAftermath < since) ||
           std::ranges::count(kEveryday, fault.what) > 0;
  };
  std::vector<Fault> faults = plan.faults;
  std::erase_if(faults, is_harmless);
  return faults;
}

bool is_slow(const ClusterPlan& plan, Place place, Duration at) {
  return std::ranges::any_of(plan.faults, [&](const Fault& fault) {
    return fault.what == Fault::What::slow && fault.place == place && at >= fault.at &&
           at <= fault.at + fault.lasts;
  });
}

bool is_lossy(const ClusterPlan& plan) {
  const Network::Options& network = plan.network;
  return network.loss + network.corrupt + network.refuse + network.reset + network.stall > 0;
}

}  // namespace hearsay::sim
