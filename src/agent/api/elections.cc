// /v1/elections: shows the elections by voters in which this agent takes part, and why a voter does not vote.
#include <boost/json/value.hpp>

#include "agent/api/route_group.h"
#include "hearsay/voting.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

json::object election_view(const ElectionStatus& election) {
  const auto texts = [](const std::vector<std::string>& all) {
    json::array out;
    for (const std::string& text : all) out.emplace_back(http::clean_text(text));
    return out;
  };
  return {{"name", election.name},
          {"voters", texts(election.voters.names)},
          {"voters_number", election.voters.number},
          {"lease_ms", election.lease / std::chrono::milliseconds(1)},
          {"stands", election.stands},
          {"leads", election.leads},
          {"epoch", election.epoch},
          {"voted_for", http::clean_text(election.voted_for)},
          {"support", texts(election.support)},
          {"troubles", texts(election.troubles)}};
}

class ElectionsApi final : public RouteGroup {
 public:
  explicit ElectionsApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    return {{"GET", "/v1/elections", [this](const auto&, const auto&, Reply reply) { list(reply); }}};
  }

 private:
  void list(const Reply& reply) {
    cluster_.ask(ReadElections{}, [reply](const Result<std::vector<ElectionStatus>>& all) {
      if (!all) return reply->respond(http::error_response(all.error()));
      json::array out;
      for (const ElectionStatus& election : *all) out.push_back(election_view(election));
      reply->respond(http::ok_json(json::object{{"elections", std::move(out)}}));
    });
  }

  Cluster& cluster_;
};

}  // namespace

std::unique_ptr<RouteGroup> make_elections_api(Cluster& cluster) { return std::make_unique<ElectionsApi>(cluster); }

}  // namespace hearsay::agent
