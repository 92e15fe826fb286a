// /v1/agent: what this agent says about itself, its services and its members, and how members join and leave.
#include <format>

#include <boost/json/serialize.hpp>

#include "agent/checks/local_services.h"
#include "agent/consul/endpoint.h"
#include "agent/version.h"
#include "base/hash.h"
#include "http/json.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

Found read_self(const Context& context, const Call& call) {
  const Member* self = call.nodes->find(context.self);
  const std::string like = std::string(kLikeConsul) + "+hearsay." + std::string(agent::version());
  const json::string datacenter = text_of(context.objects.own_datacenter(*call.nodes));
  json::object config{{"Datacenter", datacenter},
                      {"PrimaryDatacenter", datacenter},
                      {"NodeName", text_of(context.self)},
                      {"NodeID", text_of(node_id(context.self))},
                      {"Server", false},
                      {"Revision", ""},
                      {"Version", text_of(like)}};
  json::object out{{"Config", std::move(config)}};
  // Consul promises nothing about this object. These are the settings that clients read from it.
  out["DebugConfig"] = {{"Datacenter", datacenter},
                        {"NodeName", text_of(context.self)},
                        {"NodeID", node_id(context.self)},
                        {"AdvertiseAddrLAN", self == nullptr ? "" : ip_to_string(self->address)},
                        {"ServerMode", false},
                        {"ConnectEnabled", false},
                        {"GRPCPort", -1}};
  out["Coord"] = coordinate_view(context.cluster.read(ReadCoordinate{}).value_or(Coordinate{}));
  out["Member"] = self == nullptr ? json::object() : context.objects.member(*self);
  out["Meta"] = self == nullptr ? json::value(json::object()) : context.objects.node(*self)["Meta"];
  out["Stats"] = json::object();
  return found(json_answer(call.request, out));
}

Found read_members(const Context& context, const Call& call) {
  if (const std::string segment = value_of(call.request, "segment"); !segment.empty() && segment != "_all")
    return found(text_answer(400, "hearsay has no network segments; leave out ?segment"));
  return {[&](Rows& out) {
    out.begin_list(Shape::member);
    if (read_switch(call.request, "wan") != false) return;  // there are no servers, which would form that pool
    std::vector<const Member*> members;
    for (const Member& member : *call.nodes->members()) members.push_back(&member);
    out.each(std::move(members), [&](const Member* member) { out.add(context.objects.member(*member)); });
  }};
}

// Clients wait for a change of it with its hash in place of an index.
Found read_own_service(const Context& context, const Call& call) {
  return {[&](Rows& out) {
    const auto local = context.services.instance(call.name);
    if (!local) return out.answer(text_answer(404, "unknown service ID: " + http::clean_text(call.name)));
    json::object service = context.objects.own_service(local->definition.instance, *call.nodes);
    const std::uint64_t content = base::quick_hash(as_bytes(json::serialize(service)));
    const std::string hash = std::format("{:x}", content);
    service["ContentHash"] = hash;
    http::Response response = json_answer(call.request, service);
    response.fields.emplace_back("X-Consul-ContentHash", hash);
    out.index = content;
    out.answer(std::move(response));
  }};
}

Found read_own_services(const Context& context, const Call& call) {
  return {[&](Rows& out) {
    out.begin_map(Shape::service);
    out.each(context.services.instances(), [&](const LocalInstance& local) {
      const ServiceInstance& instance = local.definition.instance;
      out.add(instance.id, context.objects.own_service(instance, *call.nodes));
    });
  }};
}

Found read_own_checks(const Context& context, const Call&) {
  return {[&](Rows& out) {
    out.begin_map(Shape::check);
    for (const CheckStatus& check : context.services.member_checks())
      out.add(check.definition.id, context.objects.own_check(check, nullptr));
    out.each(context.services.instances(), [&](const LocalInstance& local) {
      for (const CheckStatus& check : local.checks)
        out.add(check.definition.id, context.objects.own_check(check, &local.definition.instance));
    });
  }};
}

// For load balancers: the status says whether an instance should get requests. Of several, the worst counts.
template <bool by_id>
Found read_own_health(const Context& context, const Call& call) {
  const std::string format = value_of(call.request, "format");
  const std::vector<CheckStatus> of_member = context.services.member_checks();
  const Health member_health = context.services.member_health();
  Health worst = Health::passing;
  bool any_maintenance = false;
  json::array rows;
  std::vector<LocalInstance> candidates;
  if (!by_id) {
    candidates = context.services.instances();
  } else if (auto instance = context.services.instance(call.name)) {
    candidates.push_back(*std::move(instance));
  }
  for (const LocalInstance& local : candidates) {
    const ServiceInstance& instance = local.definition.instance;
    if ((by_id ? instance.id : instance.service) != call.name) continue;
    json::array checks;
    bool maintenance = false;
    const auto add = [&](const CheckStatus& check, const ServiceInstance* owner) {
      maintenance = maintenance || check.kind == kMaintenanceCheck;
      checks.push_back(context.objects.own_check(check, owner));
    };
    for (const CheckStatus& check : of_member) add(check, nullptr);
    for (const CheckStatus& check : local.checks) add(check, &instance);
    const Health health = std::max(member_health, local.health);
    worst = std::max(worst, health);
    any_maintenance = any_maintenance || maintenance;
    rows.push_back(json::object{{"AggregatedStatus", maintenance ? "maintenance" : name_of(health)},
                                {"Service", context.objects.own_service(instance, *call.nodes)},
                                {"Checks", std::move(checks)}});
  }
  const unsigned status = rows.empty()               ? 404
                          : worst == Health::passing ? 200
                          : worst == Health::warning ? 429
                                                     : 503;
  if (format == "text" && rows.empty()) return found(text_answer(status, "this agent has no such service"));
  if (format == "text") return found(text_answer(status, any_maintenance ? "maintenance" : name_of(worst)));
  if (by_id && rows.empty())
    rows.push_back(json::object{{"AggregatedStatus", "critical"}, {"Service", nullptr}, {"Checks", nullptr}});
  http::Response response = by_id ? json_answer(call.request, rows.front()) : json_answer(call.request, rows);
  response.status = status;
  return found(std::move(response));
}

Cluster::Done answer_when_done(const Reply& reply) {
  return [reply](const Result<std::uint32_t>& done) {
    reply->respond(done ? text_answer(200, "") : error_answer(done.error()));
  };
}

void join_cluster(const Context& context, const Call& call, const Reply& reply) {
  if (call.name.empty()) return reply->respond(text_answer(400, "Missing address"));
  if (has(call.request, "wan")) {
    return reply->respond(
        text_answer(501, "hearsay has one cluster for all datacenters: join without ?wan, or use other clusters"));
  }
  context.cluster.join({call.name}, answer_when_done(reply));
}

void force_leave(const Context& context, const Call& call, const Reply& reply) {
  if (call.name.empty()) return reply->respond(text_answer(400, "Missing node name"));
  context.cluster.force_leave(call.name, has(call.request, "prune"), answer_when_done(reply));
}

void leave_cluster(const Context& context, const Call&, const Reply& reply) {
  context.cluster.leave([reply, on_left = context.on_left](const Result<std::uint32_t>& left) {
    // Unreachable: no other member was heard from, but this node has left.
    const bool has_left = left || left.error().code == Errc::unreachable;
    const std::string unconfirmed = left ? "" : http::clean_text(describe(left.error()));
    reply->respond(has_left ? text_answer(200, unconfirmed) : error_answer(left.error()));
    if (has_left && on_left) on_left();
  });
}

}  // namespace

std::vector<Endpoint> agent_endpoints() {
  return {{"GET", "/v1/agent/self", &read_self},
          {"GET", "/v1/agent/members", &read_members, "wan segment filter"},
          {"GET", "/v1/agent/services", &read_own_services, "filter"},
          {"GET", "/v1/agent/service/", &read_own_service, "hash", Topic::catalogue},
          {"GET", "/v1/agent/checks", &read_own_checks, "filter"},
          {"GET", "/v1/agent/health/service/name/", &read_own_health<false>, "format"},
          {"GET", "/v1/agent/health/service/id/", &read_own_health<true>, "format"},
          {"PUT", "/v1/agent/join/", &join_cluster, "wan"},
          {"PUT", "/v1/agent/force-leave/", &force_leave, "prune"},
          {"PUT", "/v1/agent/leave", &leave_cluster}};
}

}  // namespace hearsay::agent::consul
