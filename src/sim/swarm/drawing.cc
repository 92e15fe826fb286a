#include "sim/swarm/drawing.h"

#include <algorithm>

#include "sim/swarm/swarm.h"

namespace hearsay::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Operators remove members that are down, so this one aims at the victim of an earlier fault, if there is any.
void aim_removal(base::Rng& rng, const ClusterPlan& plan, Fault& removal) {
  std::vector<Fault> ends = plan.faults;
  std::erase_if(ends, [](const Fault& fault) {
    return kind_of(fault.what).subject != FaultKind::Subject::node ||
           (!is_for_ever(fault) && fault.lasts < seconds(5));
  });
  if (ends.empty()) return;
  const Fault& end = ends[rng.bounded(ends.size())];
  removal.other = end.place;
  removal.place = (end.place + 1 + rng.bounded(plan.nodes - 1)) % plan.nodes;
  if (removal.at < end.at) removal.at = end.at + any_of(rng, seconds(1), seconds(10));
}

void add_fault(base::Rng& rng, ClusterPlan& plan, Fault fault, Duration longest) {
  using What = Fault::What;
  const FaultKind& kind = kind_of(fault.what);
  if (fault.what == What::health && plan.services == 0) return;
  fault.place = rng.bounded(fault.what == What::health ? plan.services : plan.nodes);
  if (kind.subject == FaultKind::Subject::group) fault.other = rng.bounded(fault.place + 1);
  if (kind.subject == FaultKind::Subject::link)
    fault.other = (fault.place + 1 + rng.bounded(plan.nodes - 1)) % plan.nodes;
  if (kind.subject == FaultKind::Subject::share)
    fault.share = fault.what != What::loss && rng.chance(0.7) ? 1 : rng.unit();
  if (kind.subject == FaultKind::Subject::count) fault.count = 1 + rng.bounded(2);
  if (kind.lasts != FaultKind::Lasts::no) {
    const Duration most = rng.chance(0.5) ? seconds(5) : longest;
    fault.lasts = any_of(rng, milliseconds(200), most);
  }
  if (kind.extra == FaultKind::Extra::window) fault.amount = any_of(rng, Duration{}, seconds(10));
  if (fault.what == What::force_leave || fault.what == What::prune) aim_removal(rng, plan, fault);
  if (fault.what == What::restore)
    plan.faults.push_back({.what = What::backup, .at = any_of(rng, Duration{}, fault.at), .place = fault.place});
  leave_somebody_out(fault, plan.nodes);
  plan.faults.push_back(fault);
}

}  // namespace

Duration any_of(base::Rng& rng, Duration low, Duration high) {
  const auto steps = static_cast<std::uint64_t>((high - low) / milliseconds(1)) + 1;
  return low + milliseconds(rng.bounded(steps));
}

Moments::Moments(base::Rng& rng, Duration until) : rng_(rng), until_(until) {
  for (auto left = 1 + rng.bounded(4); left > 0; --left) busy_.push_back(any_of(rng, seconds(5), until));
}

Duration Moments::pick() {
  if (rng_.chance(0.4)) return any_of(rng_, Duration{}, until_);
  const Duration busy = busy_[rng_.bounded(busy_.size())];
  const Duration spread = rng_.chance(0.3) ? milliseconds(100) : seconds(5);
  return busy + any_of(rng_, -spread, spread);
}

void add_ingredients(base::Rng& rng, ClusterPlan& plan, std::span<const Ingredient> ingredients, Moments& moments,
                     Duration longest) {
  for (const Ingredient& ingredient : ingredients) {
    if (!rng.chance(ingredient.chance)) continue;
    for (auto left = 1 + rng.bounded(ingredient.most); left > 0; --left)
      add_fault(rng, plan, {.what = ingredient.what, .at = moments.pick()}, longest);
  }
}

void leave_somebody_out(Fault& fault, std::size_t nodes) {
  if (kind_of(fault.what).subject != FaultKind::Subject::group || fault.other > 0) return;
  fault.place = std::min(fault.place, nodes - 2);
}

void add_zones(ClusterPlan& plan, Duration chaos) {
  base::Rng rng = base::Rng(plan.seed).fork("zones");
  plan.zoned = true;
  const std::size_t nodes = rng.chance(0.3) ? 2 + rng.bounded(plan.nodes - 1) : nodes_in_all(plan);
  const std::size_t zones = std::min<std::size_t>(nodes, 2 + rng.bounded(3));
  for (std::size_t i = 0; i < zones; ++i)
    plan.zones.push_back(
        {std::string(1, static_cast<char>('a' + i)), i * nodes / zones, (i + 1) * nodes / zones - 1});
  for (auto left = rng.bounded(4); left > 0; --left) {
    const Zone& zone = plan.zones[rng.bounded(zones)];
    const Zone& other = plan.zones[rng.bounded(zones)];
    Fault cut{.what = Fault::What::cut, .place = zone.last, .other = zone.first};
    cut.at = any_of(rng, Duration{}, chaos / 2);
    cut.lasts = any_of(rng, seconds(1), chaos / 2);
    if (&other != &zone) cut.against.emplace(other.first, other.last);
    if (std::max(zone.last, other.last) < plan.nodes && zone.last - zone.first + 1 < plan.nodes)
      plan.faults.push_back(cut);
  }
}

void choose_identities(ClusterPlan& plan) {
  plan.identities = can_have_identities(plan) && base::Rng(plan.seed).fork("identities").chance(0.5);
  // In Serf's format, pings and their rumors have no checksum. So without keys, a flipped bit makes another event.
  if (!plan.identities)
    std::erase_if(plan.faults, [](const Fault& fault) { return fault.what == Fault::What::corrupt; });
  plan.thief = plan.identities && base::Rng(plan.seed).fork("thief").chance(0.5);
  plan.limited_roles = plan.identities && base::Rng(plan.seed).fork("roles").chance(0.6);
}

Duration end_of_faults(const ClusterPlan& plan) {
  Duration end = seconds(10);
  for (const Fault& fault : plan.faults) end = std::max(end, end_of(fault));
  return end;
}

// The run ends as soon as all agree, which takes a fraction of the time that they may need.
void set_times(ClusterPlan& plan, Duration chaos) {
  plan.duration = std::chrono::ceil<seconds>(chaos) + seconds(40);
  plan.patience = quiet_time(plan.config, nodes_in_all(plan));
  plan.settle_max = 8 * (plan.config.swim.stream_timeout + plan.config.contact.reconnect_interval);
}

}  // namespace hearsay::sim
