// /v1/services: the catalogue of the cluster, with requests and streams that wait for changes.
#include "agent/api/services.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <iterator>
#include <utility>

#include "agent/api/json_list.h"
#include "agent/api/service_news.h"
#include "agent/api/service_stream.h"
#include "agent/api/views.h"
#include "hearsay/coordinates.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

constexpr std::string_view kThisAgent = "self";  // near=self

FindInstances instances_wanted(const api::ServiceQuery& query) {
  return {query.name, query.filter.passing ? Health::passing : Health::critical, query.filter.tag, query.near};
}

api::Service service_view(const ServiceSummary& service) {
  return {service.service, service.tags, service.passing, service.warning, service.critical, service.version};
}

class CatalogueRoutes {
 public:
  explicit CatalogueRoutes(Cluster& cluster) : cluster_(cluster) {}

  void on_notice(const Notice& notice) {
    // The notice may be older than a request that waits, so its own version does not count. Reading the present one
    // copies all instances of the service.
    if (const auto* changed = notice.as<ServiceChanged>(); changed != nullptr && news_.is_watched(changed->service))
      news_.notify(changed->service, version_of(changed->service));
  }

  void list(const api::InstanceFilter& filter, const ReplyWith<api::ServiceList>& reply) {
    if (filter.watch) return ServiceStream::start(cluster_, news_, instances_wanted({.filter = filter}), reply);
    if (filter.passing || !filter.tag.empty())
      return reply.reject("passing and tag choose instances, and this lists services", "ask for /v1/services/NAME");
    reply.send_slices([this] {
      ServiceList all = cluster_.read(ListServices{});
      return sliced({all.version}, &api::ServiceList::services, std::move(all.services), &service_view);
    });
  }

  void show(const api::ServiceQuery& query, const ReplyWith<api::InstanceList>& reply) {
    if (!query.filter.watch) return query.near.empty() ? begin(query, reply) : with_near(query, reply);
    if (!query.wait_change && query.near.empty())
      return ServiceStream::start(cluster_, news_, instances_wanted(query), reply);
    reply.reject("a stream has no order, and waits by itself", "leave out near and wait_change, or watch=true");
  }

 private:
  // Refuses an order that nobody can find out. A member that was not measured yet is no error: that takes only a
  // moment, and who asks for a service needs an answer now.
  void with_near(api::ServiceQuery query, const ReplyWith<api::InstanceList>& reply) {
    if (!cluster_.read(ReadCoordinate{})) {
      return reply.fail({Errc::wrong_state,
                         "this agent keeps no network coordinates, so it does not know what is near",
                         "leave out near, or set coordinates = true and family = \"swim\" in its configuration"});
    }
    if (query.near == kThisAgent) {
      return cluster_.info([this, query, reply](const NodeInfo& info, const SocketCounters&, Now) mutable {
        query.near = info.self.name;
        begin(query, reply);
      });
    }
    cluster_.members([this, query, reply](const Cluster::Members& members, Now) {
      if (std::ranges::find(*members, query.near, &Member::name) != members->end()) return begin(query, reply);
      reply.fail({Errc::not_found, "no member is called " + in_quotes(query.near),
                  "`hearsay members` lists those that this agent knows; near=self is the agent itself"});
    });
  }

  void begin(const api::ServiceQuery& query, const ReplyWith<api::InstanceList>& reply) {
    if (query.wait_change == version_of(query.name)) return wait(query, reply);
    answer(instances_wanted(query), reply);
  }

  std::uint64_t version_of(const std::string& service) const {
    const auto view = cluster_.read(ReadService{service});
    return view ? view->version : 0;
  }

  void answer(const FindInstances& find, const ReplyWith<api::InstanceList>& reply) {
    json::array question{json::string(find.service), version_of(find.service), name_of(find.worst),
                         json::string(find.near)};
    for (const std::string& tag : find.tags) question.emplace_back(tag);
    const auto write = [this, find] {
      const auto view = [find](const FoundInstance& instance) {
        return is_wanted(find, instance)
                   ? std::optional(api::Instance{instance.member, instance.id, details_view(instance)})
                   : std::nullopt;
      };
      auto all = find.near.empty() ? instances_of(cluster_, find.service)
                                   : std::make_shared<const std::vector<FoundInstance>>(cluster_.read(find));
      return sliced({find.service, version_of(find.service)}, &api::InstanceList::instances, std::move(all), view);
    };
    reply.send_slices(write, json::serialize(question));
  }

  void wait(const api::ServiceQuery& query, const ReplyWith<api::InstanceList>& reply) {
    struct Waiting {
      FindInstances find;
      ReplyWith<api::InstanceList> reply;
      std::function<void()> end{};
      bool is_woken = false;
    };
    const auto waiting = std::make_shared<Waiting>(Waiting{instances_wanted(query), reply});
    const auto done = [this, waiting] {
      waiting->end();
      answer(waiting->find, waiting->reply);
    };
    waiting->end = news_.watch(
        query.name, [known = *query.wait_change, waiting, done](const std::string&, std::uint64_t version) {
          if (version != known && !std::exchange(waiting->is_woken, true)) waiting->reply->in_turn(done);
        });
    reply->on_gone(waiting->end);
    reply->on_late(std::chrono::ceil<std::chrono::milliseconds>(query.timeout.value_or(std::chrono::minutes(1))),
                   done);
  }

  Cluster& cluster_;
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
           return std::ranges::contains(instance.tags, tag);
         });
}

api::InstanceDetails details_view(const FoundInstance& instance) {
  api::InstanceDetails out{
      instance.host(), instance.port, name_of(instance.overall()), name_of(instance.member_health),
      instance.tags,   instance.meta, instance.weight_now()};
  for (const CheckResult& check : instance.checks)
    out.checks.push_back({check.id, check.name, check.kind, name_of(check.health)});
  return out;
}

std::function<void(const Notice&)> add_catalogue_routes(Router& router, Cluster& cluster) {
  auto& routes = router.own<CatalogueRoutes>(cluster);
  router.serve(api::kListServices, &CatalogueRoutes::list, routes);
  router.serve(api::kGetService, &CatalogueRoutes::show, routes);
  return [&routes](const Notice& notice) { routes.on_notice(notice); };
}

}  // namespace hearsay::agent
