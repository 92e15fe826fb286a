// /v1/rtt: estimated round trips between members.
#include <boost/json/value.hpp>

#include "agent/api/route_group.h"
#include "hearsay/coordinates.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

std::int64_t microseconds(Duration duration) { return duration / std::chrono::microseconds(1); }

class RttApi final : public RouteGroup {
 public:
  explicit RttApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    return {{"GET", "/v1/rtt", [this](const auto& request, const auto&, Reply reply) { show(request, reply); }}};
  }

 private:
  void show(const http::Request& request, const Reply& reply) {
    std::string from;
    std::string to;
    for (const auto& [name, value] : request.query) {
      if (name != "from" && name != "to") {
        return refuse(reply, Errc::invalid_argument, "the only parameters are from=MEMBER and to=MEMBER",
                      "ask for example for /v1/rtt?to=n7");
      }
      (name == "from" ? from : to) = value;
    }
    if (!cluster_.read(ReadCoordinate{})) {
      return refuse(reply, Errc::wrong_state, "this agent keeps no network coordinates",
                    "they need coordinates = true and family = \"swim\" in its configuration");
    }
    for (const std::string& name : {from, to}) {
      // A member of another zone has no coordinate, and is as far as its zone.
      if (cluster_.read(ReadCoordinate{name}) || (!to.empty() && cluster_.read(ReadRoundTrip{from, to}))) continue;
      return refuse(
          reply, Errc::not_found, "this agent does not know how far \"" + name + "\" is",
          "`hearsay members` lists the members; each is known once it has answered a probe of this agent");
    }
    if (!to.empty()) {
      const auto estimate = cluster_.read(ReadRoundTrip{from, to});
      return reply->respond(http::ok_json(json::object{{"rtt_us", microseconds(estimate.value_or(Duration{}))}}));
    }
    json::array members;
    for (const Distance& one : cluster_.read(ReadNearest{from}))
      members.push_back(
          json::object{{"name", http::clean_text(one.member)}, {"rtt_us", microseconds(one.round_trip)}});
    reply->respond(http::ok_json(json::object{{"members", std::move(members)}}));
  }

  static void refuse(const Reply& reply, Errc code, std::string cause, std::string cure) {
    reply->respond(http::error_response(Error{code, std::move(cause), std::move(cure)}));
  }

  Cluster& cluster_;
};

}  // namespace

std::unique_ptr<RouteGroup> make_rtt_api(Cluster& cluster) { return std::make_unique<RttApi>(cluster); }

}  // namespace hearsay::agent
