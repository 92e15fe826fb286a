// /v1/services: the catalogue of the cluster, with requests and streams that wait for changes.
#include "agent/api/services.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <iterator>
#include <utility>

#include "agent/api/body.h"
#include "agent/api/json_list.h"
#include "agent/api/service_news.h"
#include "agent/api/service_stream.h"
#include "agent/api/views.h"
#include "agent/text.h"
#include "hearsay/coordinates.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr Duration kServiceWaitMax = std::chrono::minutes(10);
constexpr std::string_view kThisAgent = "self";  // near=self

struct ServiceQuery {
  FindInstances find{{}, Health::critical, {}, {}};
  bool watch = false;
  std::optional<std::uint64_t> known;  // wait until the service has another version
  Duration timeout = std::chrono::minutes(1);
};

Result<bool> take_service_parameter(std::string_view name, const std::string& value, ServiceQuery& query) {
  if (name == "passing" || name == "watch") {
    if (value != "true" && value != "false")
      return fail(Errc::invalid_argument, in_quotes(value) + " is neither true nor false", "");
    if (name == "watch") query.watch = value == "true";
    if (name == "passing") query.find.worst = value == "true" ? Health::passing : Health::critical;
  } else if (name == "tag") {
    query.find.tags.push_back(value);
  } else if (name == "near") {
    query.find.near = value;
  } else if (name == "wait_change") {
    query.known = to_number<std::uint64_t>(value);
    if (!query.known) return fail(Errc::invalid_argument, in_quotes(value) + " is not a version of a service", "");
  } else if (name == "timeout") {
    const auto timeout = parse_duration(value);
    if (!timeout || *timeout < std::chrono::milliseconds(1) || *timeout > kServiceWaitMax)
      return fail(Errc::invalid_argument,
                  in_quotes(value) + " is not a duration from 1ms to " + duration_text(kServiceWaitMax), "");
    query.timeout = *timeout;
  } else {
    return false;
  }
  return true;
}

json::object summary_view(const ServiceSummary& service) {
  return {{"service", http::clean_text(service.service)},
          {"tags", list_view(service.tags)},
          {"passing", service.passing},
          {"warning", service.warning},
          {"critical", service.critical},
          {"version", service.version}};
}

class CatalogueApi final : public ServicesApi {
 public:
  CatalogueApi(Cluster& cluster, LocalServices* local) : cluster_(cluster), local_(local) {}

  std::vector<Route> routes() override {
    std::vector<Route> all{
        {"GET", "/v1/services", [this](const auto& request, const auto&, Reply reply) { list(request, reply); }},
        {"GET", "/v1/services/",
         [this](const auto& request, const std::string& name, Reply reply) { show(request, name, reply); }},
    };
    std::ranges::move(prometheus_routes(cluster_), std::back_inserter(all));
    for (Route& route : all) route.needs_catalogue = true;
    std::ranges::move(instance_routes(cluster_, local_), std::back_inserter(all));
    return all;
  }

  void on_notice(const ServiceReport& notice) override {
    // The notice may be older than a request that waits, so its own version does not count.
    if (const auto* changed = notice.as<ServiceChanged>())
      news_.tell(changed->service, version_of(changed->service));
  }

 private:
  void list(const http::Request& request, const Reply& reply) {
    ServiceQuery query;
    const auto read = read_parameters(
        request, "ask for /v1/services, or with watch=true, and then passing=true and tag=TAG if need be",
        [&](auto name, const auto& value) -> Result<bool> {
          if (name != "watch" && name != "passing" && name != "tag") return false;
          return take_service_parameter(name, value, query);
        });
    if (!read) return reply->respond(http::error_response(read.error()));
    if (query.watch) return ServiceStream::start(cluster_, news_, std::move(query.find), reply);
    if (query.find.worst == Health::passing || !query.find.tags.empty()) {
      return reply->respond(
          bad_request("passing and tag choose instances, and this lists services", "ask for /v1/services/NAME"));
    }
    reply->respond_in_slices("", [this] {
      ServiceList all = cluster_.read(ListServices{});
      return json_with_list(json::object{{"version", all.version}}, "services",
                            views_of(std::move(all.services), &summary_view));
    });
  }

  void show(const http::Request& request, const std::string& name, const Reply& reply) {
    ServiceQuery query;
    query.find.service = name;
    const auto read = read_parameters(
        request,
        "ask for example for /v1/services/web?passing=true&tag=eu&near=self, with wait_change=VERSION&timeout=60s, "
        "or with watch=true",
        [&](auto parameter, const auto& value) { return take_service_parameter(parameter, value, query); });
    if (!read) return reply->respond(http::error_response(read.error()));
    if (query.watch && (query.known || !query.find.near.empty()))
      return reply->respond(bad_request("a stream has no order, and waits by itself",
                                        "leave out near and wait_change, or watch=true"));
    if (query.watch) return ServiceStream::start(cluster_, news_, std::move(query.find), reply);
    if (query.find.near.empty()) return begin(query, reply);
    with_near(std::move(query), reply);
  }

  // Refuses an order that nobody can find out. A member that was not measured yet is no fault: that takes only a
  // moment, and who asks for a service needs an answer now.
  void with_near(ServiceQuery query, const Reply& reply) {
    if (!cluster_.read(ReadCoordinate{})) {
      return reply->respond(http::error_response(
          Error{Errc::wrong_state, "this agent keeps no network coordinates, so it does not know what is near",
                "leave out near, or set coordinates = true and family = \"swim\" in its configuration"}));
    }
    if (query.find.near == kThisAgent) {
      return cluster_.info([this, query, reply](const NodeInfo& info, const SocketCounters&, Now) mutable {
        query.find.near = info.self.name;
        begin(query, reply);
      });
    }
    cluster_.members([this, query, reply](const Cluster::Members& members, Now) {
      if (std::ranges::find(*members, query.find.near, &Member::name) != members->end()) return begin(query, reply);
      reply->respond(http::error_response(
          Error{Errc::not_found, "no member is called " + in_quotes(query.find.near),
                "`hearsay members` lists those that this agent knows; near=self is the agent itself"}));
    });
  }

  void begin(const ServiceQuery& query, const Reply& reply) {
    if (query.known && *query.known == version_of(query.find.service)) return wait(query, reply);
    answer(query.find, reply);
  }

  std::uint64_t version_of(const std::string& service) const {
    const auto view = cluster_.read(ReadService{service});
    return view ? view->version : 0;
  }

  void answer(const FindInstances& find, const Reply& reply) {
    json::array question{json::string(find.service), version_of(find.service), name_of(find.worst),
                         json::string(find.near)};
    for (const std::string& tag : find.tags) question.emplace_back(tag);
    reply->respond_in_slices(json::serialize(question), [this, find] {
      const json::object head{{"service", http::clean_text(find.service)}, {"version", version_of(find.service)}};
      const auto view = [find](const FoundInstance& one) {
        return is_wanted(find, one) ? json::value(found_view(one)) : json::value();
      };
      return json_with_list(head, "instances",
                            find.near.empty() ? views_of(instances_of(cluster_, find.service), view)
                                              : views_of(cluster_.read(find), view));
    });
  }

  void wait(const ServiceQuery& query, const Reply& reply) {
    struct Waiting {
      FindInstances find;
      Reply reply;
      std::function<void()> end{};
      bool is_woken = false;
    };
    const auto waiting = std::make_shared<Waiting>(Waiting{query.find, reply});
    const auto done = [this, waiting] {
      waiting->end();
      answer(waiting->find, waiting->reply);
    };
    waiting->end = news_.watch(query.find.service,
                               [known = *query.known, waiting, done](const std::string&, std::uint64_t version) {
                                 if (version != known && !std::exchange(waiting->is_woken, true))
                                   waiting->reply->in_turn(done);
                               });
    reply->on_gone(waiting->end);
    reply->on_late(std::chrono::ceil<std::chrono::milliseconds>(query.timeout), done);
  }

  Cluster& cluster_;
  LocalServices* const local_;
  ServiceNews news_;
};

}  // namespace

std::shared_ptr<const std::vector<FoundInstance>> instances_of(const Cluster& cluster, const std::string& service) {
  auto view = cluster.read(ReadService{service});
  if (!view) return std::make_shared<const std::vector<FoundInstance>>();
  return {view, &view->instances};
}

bool is_wanted(const FindInstances& find, const FoundInstance& instance) {
  return instance.overall() <= find.worst && std::ranges::all_of(find.tags, [&](const std::string& tag) {
           return std::ranges::find(instance.tags, tag) != instance.tags.end();
         });
}

json::object found_view(const FoundInstance& instance) {
  json::array checks;
  for (const CheckResult& check : instance.checks) {
    checks.push_back(json::object{{"id", http::clean_text(check.id)},
                                  {"name", http::clean_text(check.name)},
                                  {"kind", http::clean_text(check.kind)},
                                  {"health", name_of(check.health)}});
  }
  return {{"member", http::clean_text(instance.member)},
          {"id", http::clean_text(instance.id)},
          {"address", http::clean_text(instance.host())},
          {"port", instance.port},
          {"health", name_of(instance.overall())},
          {"member_health", name_of(instance.member_health)},
          {"tags", list_view(instance.tags)},
          {"meta", tags_view(instance.meta)},
          {"weight", instance.weight_now()},
          {"checks", std::move(checks)}};
}

std::unique_ptr<ServicesApi> make_services_api(Cluster& cluster, LocalServices* local) {
  return std::make_unique<CatalogueApi>(cluster, local);
}

}  // namespace hearsay::agent
