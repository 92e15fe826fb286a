#include "membership/zones/gateways.h"

#include <algorithm>
#include <functional>
#include <tuple>

#include "base/hash.h"

namespace hearsay::zones {

namespace {

// A new member has missed the farewells, so it goes by refusals. Between zones, those may come from a firewall.
bool seems_to_run(const table::MemberTable& members, MemberId id) {
  const bool refuses = members.row(id).refuses && !members.is_far(id);
  return !members.has_said_farewell(id) && !refuses && members.excused_until(id) == Time{};
}

std::vector<MemberId> choose_gateways(const table::MemberTable& members, const std::vector<MemberId>& zone) {
  using Candidate = std::pair<std::uint64_t, MemberId>;
  std::vector<Candidate> candidates;
  std::pair best{false, table::GatewayRank::unwilling};
  for (const MemberId id : zone) {
    const std::pair rank{seems_to_run(members, id), members.zones().rank(id)};
    if (!table::is_up(members.row(id).verdict) || rank < best) continue;
    if (rank > best) candidates.clear();
    best = rank;
    base::Hasher hash;
    hash.add(std::string_view("gateway"));  // so that they are no neighbours in the ring of watchers
    hash.add(members.name(id));
    candidates.emplace_back(hash.value(), id);
  }
  std::ranges::stable_sort(candidates, std::greater{}, &Candidate::first);
  std::vector<MemberId> chosen;
  for (const bool apart : {true, false}) {
    for (const Candidate& next : candidates) {
      if (chosen.size() == kGateways) return chosen;
      const auto excludes = [&](MemberId id) {
        return apart ? same_ip(members.address(id), members.address(next.second)) : id == next.second;
      };
      if (std::ranges::none_of(chosen, excludes)) chosen.push_back(next.second);
    }
  }
  return chosen;
}

MemberId newest_of(const table::MemberTable& members, const Roster& zone) {
  const auto merit = [&](MemberId id) {
    return std::tuple(seems_to_run(members, id), members.zones().rank(id), members.row(id).status_since);
  };
  return zone.reserves.empty() ? MemberId{} : std::ranges::max(zone.reserves, {}, merit);
}

}  // namespace

Rosters make_rosters(const table::MemberTable& members) {
  Rosters rosters;
  for (const MemberId id : members.order()) {
    const auto* zone = members.zones().of(id);
    if (zone == nullptr) continue;
    Roster& roster = rosters[zone->name];
    if (table::status_of(members.row(id)) != Status::left) roster.members.push_back(id);
    if (!table::is_up(members.row(id).verdict)) continue;
    ++roster.up;
    roster.reserves.push_back(id);
    if (members.row(id).incarnation == 0) roster.remembered.push_back(id);
  }
  for (auto& [name, roster] : rosters) {
    roster.newest = newest_of(members, roster);
    roster.gateways = choose_gateways(members, roster.members);
    for (const MemberId gateway : roster.gateways) std::erase(roster.reserves, gateway);
  }
  return rosters;
}

}  // namespace hearsay::zones
