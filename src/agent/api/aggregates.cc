// /v1/aggregates/KEY: aggregates over many members.
#include "hearsay/aggregates.h"

#include <boost/json/value.hpp>

#include "agent/api/route_group.h"
#include "hearsay/state_values.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr const char* kAggregateExample =
    "ask for example for /v1/aggregates/load?where=dc=eu&quantile=0.95; gossip=true lets the members find it out";

struct Wanted {
  Selection of;
  double quantile = 0.5;
  bool gossip = false;
};

Result<Wanted> read_wanted(const http::Request& request, const std::string& key) {
  Wanted wanted{{key}};
  for (const auto& [name, value] : request.query) {
    const auto wrong = [&, text = value](const char* what, const char* cure) {
      return fail(Errc::invalid_argument, "\"" + http::clean_text(text.substr(0, 64)) + "\" is " + what, cure);
    };
    if (name == "where") {
      const std::size_t equals = value.find('=');
      if (equals == std::string::npos || equals == 0)
        return wrong("not of the form KEY=PATTERN", kAggregateExample);
      wanted.of.where.emplace_back(value.substr(0, equals), value.substr(equals + 1));
    } else if (name == "quantile") {
      const auto share = read_number(value);
      if (!share || *share > 1)
        return wrong("no quantile", "use 0 to 1: 0.95 is what 95 of 100 members do not exceed");
      wanted.quantile = *share;
    } else if (name == "gossip" && (value == "true" || value == "false")) {
      wanted.gossip = value == "true";
    } else {
      return fail(Errc::invalid_argument, "the parameters are where=KEY=PATTERN, quantile=SHARE and gossip=true",
                  kAggregateExample);
    }
  }
  return wanted;
}

json::object extreme_view(const Aggregate::Extreme& extreme) {
  return {{"value", extreme.value}, {"member", http::clean_text(extreme.member)}};
}

json::object aggregate_view(const Aggregate& found, double share) {
  const Figure median = found.quantile(0.5).value();
  const Figure quantile = found.quantile(share).value();
  json::array left_out;
  for (const LeftOut& one : found.left_out)
    left_out.push_back(json::object{{"member", http::clean_text(one.member)}, {"why", name_of(one.why)}});
  return {{"of", http::clean_text(describe(found.of))},
          {"count", found.count.value},
          {"sum", found.sum.value},
          {"avg", found.avg.value},
          {"min", extreme_view(found.min)},
          {"max", extreme_view(found.max)},
          {"median", median.value},
          {"quantile", quantile.value},
          {"error", json::object{{"count", found.count.error},
                                 {"sum", found.sum.error},
                                 {"avg", found.avg.error},
                                 {"median", median.error},
                                 {"quantile", quantile.error}}},
          {"oldest_ms", found.oldest / std::chrono::milliseconds(1)},
          {"left_out", std::move(left_out)},
          {"left_out_count", found.left_out_count}};
}

class AggregatesApi final : public RouteGroup {
 public:
  explicit AggregatesApi(Cluster& cluster) : cluster_(cluster) {}

  std::vector<Route> routes() override {
    return {{"GET", "/v1/aggregates/",
             [this](const auto& request, const std::string& key, Reply reply) { show(request, key, reply); }}};
  }

 private:
  void show(const http::Request& request, const std::string& key, const Reply& reply) {
    const auto wanted = read_wanted(request, key);
    if (!wanted) return reply->respond(http::error_response(wanted.error()));
    const auto answer = [reply, share = wanted->quantile](const Result<Aggregate>& found) {
      if (!found) return reply->respond(http::error_response(found.error()));
      reply->respond({200, "application/json", http::pretty(aggregate_view(*found, share)) + "\n", {}});
    };
    if (wanted->gossip) return reply->on_gone(cluster_.ask(Tally{wanted->of}, answer));
    cluster_.members([this, answer, of = wanted->of](const Cluster::Members& members, Now) {
      answer(aggregate(*members, cluster_.read(ReadStates{keys_of(of)}), of));
    });
  }

  Cluster& cluster_;
};

}  // namespace

std::unique_ptr<RouteGroup> make_aggregates_api(Cluster& cluster) {
  return std::make_unique<AggregatesApi>(cluster);
}

}  // namespace hearsay::agent
