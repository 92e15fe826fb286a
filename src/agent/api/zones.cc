// /v1/zones: the zones as this agent sees them.
#include <algorithm>

#include "agent/api/all.h"
#include "agent/api/views.h"
#include "hearsay/zones.h"

namespace hearsay::agent {
namespace {

api::Zone zone_view(const ZoneInfo& zone, Now now) {
  return {.name = zone.name,
          .state = name_of(zone.state),
          .through = zone.through,
          .since = time_view(zone.since, now),
          .since_age_ms = age_view(zone.since, now),
          .members = zone.members,
          .failed = zone.failed,
          .gateways = zone.gateways,
          .rtt_us = zone.round_trip ? std::optional(whole_us(*zone.round_trip)) : std::nullopt,
          .bytes_per_second = zone.bytes_per_second,
          .fault = name_of(zone.fault),
          .fault_line = explain_fault(zone)};
}

void list_zones(Cluster& cluster, api::Nothing, const ReplyWith<api::ZoneList>& reply) {
  cluster.members([&cluster, reply](const Cluster::Members& members, Now now) {
    const auto without = std::ranges::count_if(*members, [](const Member& member) {
      return member.zone.empty() && member.status != Status::left && member.status != Status::failed;
    });
    reply.send({list_view(cluster.read(ReadZones{}), &zone_view, now), without});
  });
}

}  // namespace

void add_zone_routes(Router& router, Cluster& cluster) { router.serve(api::kListZones, &list_zones, cluster); }

}  // namespace hearsay::agent
