#include "membership/zones/warnings.h"

#include <algorithm>
#include <map>

#include "base/ascii.h"

namespace hearsay::zones {

using component::Context;

namespace {

constexpr std::size_t kRoundTripsKept = 8;
// Shorter round trips are possible within one data centre.
constexpr Duration kFarRoundTrip = std::chrono::milliseconds(10);

void check_names(const table::MemberTable& members, const Rosters& rosters, std::set<std::string>& found) {
  std::map<std::string, std::string> spellings;
  for (const auto& [name, zone] : rosters) {
    if (zone.up == 0) continue;
    if (const auto first = spellings.emplace(base::lower_case(name), name); !first.second) {
      found.insert("the zones " + first.first->second + " and " + name +
                   " differ only by case, and count as two; if they are one, correct the setting zone and restart");
    }
    const MemberId gateway = zone.gateways.front();
    const bool runs =
        members.contains(gateway) && !members.has_said_farewell(gateway) && !members.is_unreachable(gateway);
    if (zone.up == 1 && members.up() > 1 && runs) {
      found.insert(std::string(members.name(gateway)) + " is alone in zone " + name +
                   ": if it fails, the zone only counts as cut off; check its setting zone, or add members");
    }
  }
  if (members.zones().is_full()) {
    found.insert("there are " + std::to_string(kZonesMax) +
                 " zones, which is the limit: members of further zones are refused");
  }
}

// Names only the first clash of each kind, because whole networks may overlap.
void check_addresses(const table::MemberTable& members, std::set<std::string>& found) {
  const auto named = [&](MemberId id) {
    return std::string(members.name(id)) + " (zone " + members.zones().of(id)->name + ")";
  };
  const auto counts = [&](MemberId id) {
    return members.zones().of(id) != nullptr && table::is_up(members.row(id).verdict);
  };
  std::map<Address, MemberId> holders;
  for (const auto& [id, outside] : members.zones().outside()) {
    if (!counts(id) || holders.emplace(outside, id).second) continue;
    found.insert(named(holders[outside]) + " and " + named(id) + " have the same zones.advertise, " +
                 to_string(outside) + ", which leads to only one of them; forward another port to each");
    break;
  }
  holders.clear();
  for (const MemberId id : members.order()) {
    if (!counts(id) || !members.shares_place(id)) continue;
    const MemberId first = holders.emplace(members.address(id), id).first->second;
    if (members.zones().of(first) == members.zones().of(id)) continue;
    found.insert(named(first) + " and " + named(id) + " are both at " + to_string(members.address(id)) +
                 "; if the networks of two zones overlap, give each zone another gossip port");
    break;
  }
}

void check_lines(const Context& context, const Topology& topology, std::set<std::string>& found) {
  if (!topology.is_gateway()) return;
  for (const ZoneInfo& zone : topology.read(context.config, context.members, context.now.steady)) {
    if (zone.fault != ZoneInfo::Fault::none) found.insert(explain_fault(zone));
  }
  if (topology.stands_in()) {
    found.insert(
        "another zone does not reach the gateways of zone " + context.config.zone +
        ", so this node stands in; `hearsay zones` lists them beside it: check their routes, firewalls and "
        "zones.advertise");
  }
}

}  // namespace

void Warnings::on_probe(const Context& context, const component::ProbeReport& report) {
  if (!report.direct() || !context.members.zones().is_own(report.member)) return;
  if (round_trips_.size() == kRoundTripsKept) round_trips_.erase(round_trips_.begin());
  round_trips_.push_back(report.ended - report.began);
}

void Warnings::check_distance(Context& context, const Rosters& rosters, std::set<std::string>& found) const {
  if (round_trips_.size() < kRoundTripsKept) return;
  const Duration at_home = std::ranges::min(round_trips_);
  const bool is_far = at_home > kFarRoundTrip && std::ranges::any_of(rosters, [&](const auto& other) {
                        const auto* zone = context.members.zones().find(other.first);
                        return zone != nullptr && zone->round_trip && 2 * at_home > *zone->round_trip;
                      });
  if (is_far) {
    found.insert("by its round trips, this node is as far from the members of its zone " + context.config.zone +
                 " as other zones are; check its setting zone (`hearsay rtt` shows the round trips)");
  }
}

void Warnings::on_time(Context& context, const Topology& topology) {
  start(context);
  const Rosters& rosters = topology.rosters();
  std::set<std::string> found;
  check_names(context.members, rosters, found);
  check_addresses(context.members, found);
  check_distance(context, rosters, found);
  check_lines(context, topology, found);
  std::erase_if(told_, [&](const std::string& text) { return !found.contains(text); });
  for (const std::string& text : found) {
    if (found_.contains(text) && told_.insert(text).second) context.out.notify({context.now, Warning{text}});
  }
  found_ = std::move(found);
}

}  // namespace hearsay::zones
