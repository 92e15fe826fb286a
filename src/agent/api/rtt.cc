// /v1/rtt: estimated round trips between members.
#include "agent/api/all.h"
#include "agent/api/views.h"
#include "hearsay/coordinates.h"

namespace hearsay::agent {
namespace {

void get_round_trips(Cluster& cluster, const api::RoundTripQuery& request,
                     const ReplyWith<api::RoundTrips>& reply) {
  const auto& [from, to] = request;
  if (!cluster.read(ReadCoordinate{})) {
    return reply.fail({Errc::wrong_state, "this agent keeps no network coordinates",
                       "they need coordinates = true and family = \"swim\" in its configuration"});
  }
  for (const std::string& name : {from, to}) {
    // A member of another zone has no coordinate, and is as far as its zone.
    if (cluster.read(ReadCoordinate{name}) || (!to.empty() && cluster.read(ReadRoundTrip{from, to}))) continue;
    return reply.fail(
        {Errc::not_found, "this agent does not know how far \"" + name + "\" is",
         "`hearsay members` lists the members; each is known once it has answered a probe of this agent"});
  }
  if (!to.empty())
    return reply.send({.rtt_us = whole_us(cluster.read(ReadRoundTrip{from, to}).value_or(Duration{}))});
  const auto view = [](const Distance& distance) {
    return api::Distance{distance.member, whole_us(distance.round_trip)};
  };
  reply.send({.members = list_view(cluster.read(ReadNearest{from}), view)});
}

}  // namespace

void add_rtt_routes(Router& router, Cluster& cluster) {
  router.serve(api::kGetRoundTrips, &get_round_trips, cluster);
}

}  // namespace hearsay::agent
