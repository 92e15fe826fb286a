// What the swarm's kinds of plans share: random times, faults, zones and identities.
#pragma once

#include <span>
#include <vector>

#include "base/rng.h"
#include "sim/cluster/plan.h"

namespace hearsay::sim {

// In whole milliseconds, including both ends.
Duration any_of(base::Rng& rng, Duration low, Duration high);

// Things go wrong when they meet. So most of them happen within a few seconds of some busy moments.
class Moments {
 public:
  Moments(base::Rng& rng, Duration until);
  Duration pick();

 private:
  base::Rng& rng_;
  Duration until_;
  std::vector<Duration> busy_;
};

// A kind of fault that a plan has with this chance, and then up to `most` times.
struct Ingredient {
  Fault::What what;
  double chance;
  std::uint64_t most;
};
// None of them lasts longer than `longest`.
void add_ingredients(base::Rng& rng, ClusterPlan& plan, std::span<const Ingredient> ingredients, Moments& moments,
                     Duration longest);
// At least one node must be outside, or the partition is no fault.
void leave_somebody_out(Fault& fault, std::size_t nodes);
// Cuts between the zones end before `chaos`.
void add_zones(ClusterPlan& plan, Duration chaos);
// Call this after the faults are chosen, because some of them rule identities out.
void choose_identities(ClusterPlan& plan);

// When the last fault is over, but no less than 10 s.
Duration end_of_faults(const ClusterPlan& plan);
// `chaos`: when the last fault is over.
void set_times(ClusterPlan& plan, Duration chaos);

}  // namespace hearsay::sim
