// /v1/zones: the zones as this agent sees them.
#include "hearsay/zones.h"

#include <algorithm>
#include <boost/json/value.hpp>

#include "agent/api/body.h"
#include "agent/api/route_group.h"
#include "agent/api/views.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

json::object zone_view(const ZoneInfo& zone, Now now) {
  return {
      {"name", zone.name},
      {"state", name_of(zone.state)},
      {"through", zone.through},
      {"since", time_view(zone.since, now)},
      {"since_age_ms", age_view(zone.since, now)},
      {"members", zone.members},
      {"failed", zone.failed},
      {"gateways", list_view(zone.gateways)},
      {"rtt_us", zone.round_trip ? json::value(*zone.round_trip / std::chrono::microseconds(1)) : json::value()},
      {"bytes_per_second", zone.bytes_per_second},
      {"fault", name_of(zone.fault)},
      {"fault_line", explain_fault(zone)}};
}

class ZonesApi final : public RouteGroup {
 public:
  explicit ZonesApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    return {{"GET", "/v1/zones", [this](const auto& request, const auto&, Reply reply) { show(request, reply); }}};
  }

 private:
  void show(const http::Request& request, const Reply& reply) {
    if (!request.query.empty()) return reply->respond(bad_request("there are no parameters", "ask for /v1/zones"));
    cluster_.members([this, reply](const Cluster::Members& members, Now now) {
      json::array zones;
      for (const ZoneInfo& zone : cluster_.read(ReadZones{})) zones.push_back(zone_view(zone, now));
      const auto without = std::ranges::count_if(*members, [](const Member& member) {
        return member.zone.empty() && member.status != Status::left && member.status != Status::failed;
      });
      reply->respond(http::ok_json(json::object{{"zones", std::move(zones)}, {"without_zone", without}}));
    });
  }

  Cluster& cluster_;
};

}  // namespace

std::unique_ptr<RouteGroup> make_zones_api(Cluster& cluster) { return std::make_unique<ZonesApi>(cluster); }

}  // namespace hearsay::agent
