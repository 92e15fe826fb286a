// The part of sim/faults/fault_injector that starts and ends short-lived nodes, the *visitors*
// (Fault::What::churn). What they do in between is in sim/features/visits.
#include <algorithm>
#include <memory>

#include "sim/faults/fault_injector.h"

namespace hearsay::sim {

void FaultInjector::plan_churn(const Fault& fault, base::Rng rng) {
  // Visitors come in the first two quarters, and are gone after the third. The last one is for those that return.
  const Duration quarter = fault.lasts / 4;
  const bool is_scale_in = rng.chance(0.3);
  const bool is_orderly = is_scale_in && rng.fork("orderly").chance(0.5);  // all are stopped at the same time
  const auto any_departure = [&rng, is_orderly] {
    if (is_orderly) return Departure::stop;
    return rng.chance(0.3) ? Departure::stop : static_cast<Departure>(rng.bounded(4));
  };
  for (std::size_t i = 0; i < fault.count; ++i) {
    const auto place = std::make_shared<Place>();
    const Duration comes = fault.at + rng.within(2 * quarter);
    const Duration stays =
        rng.within(rng.chance(0.5) ? quarter : std::min<Duration>(quarter, std::chrono::seconds(2)));
    plan_at(comes, [this, place, recycles = rng.chance(0.5)] { *place = add_visitor(recycles); });
    const Duration goes = is_orderly || (is_scale_in && rng.chance(0.7)) ? fault.at + 3 * quarter : comes + stays;
    plan_at(goes, [this, place, how = any_departure()] { end_visit(*place, how); });
    if (is_orderly || !rng.chance(0.2)) continue;
    const Duration returns = fault.at + 3 * quarter + rng.within(quarter / 2);
    plan_at(returns, [this, place] { restart(*place, Disk::wiped); });
    const Departure how = any_departure();
    plan_at(returns + rng.within(quarter / 2), [this, place, how] { end_visit(*place, how); });
  }
}

Place FaultInjector::add_visitor(bool recycles_address) {
  std::optional<Place> replaces;
  const auto gone = std::ranges::find_if(departed_, [this](Place place) { return !cluster_.is_up(place); });
  if (recycles_address && gone != departed_.end()) {
    replaces = *gone;
    departed_.erase(gone);
  }
  agents_->expect_visitor(actors_.size());
  const Place place = add_node({}, replaces);
  say(place, replaces ? ("comes, with the address of " + name_of(*replaces)).c_str() : "comes");
  join_anybody(place);
  return place;
}

void FaultInjector::end_visit(Place place, Departure how) {
  departed_.push_back(place);
  switch (how) {
    case Departure::stop:
      // As with real agents, an ephemeral one leaves.
      return agents_->config(place).ephemeral ? leave(place) : stop(place);
    case Departure::leave:
      return leave(place);
    case Departure::crash:
      return crash(place, {});
    case Departure::power_off:
      return crash(place, {.power = true});
  }
}

}  // namespace hearsay::sim
