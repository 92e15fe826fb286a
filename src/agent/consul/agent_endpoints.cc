// /v1/agent: what this agent says about itself, its services and its members, and how members join and leave.
#include "agent/checks/local_services.h"
#include "agent/consul/endpoint.h"
#include "agent/consul/selection.h"
#include "agent/version.h"
#include "http/json.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

// The version of Consul whose API this resembles most. Some clients read it as a number.
constexpr std::string_view kLikeConsul = "1.11.0";

Found read_self(const Context& context, const Call& call) {
  const Member* self = call.nodes.find(context.self);
  const std::string like = std::string(kLikeConsul) + "+hearsay." + std::string(agent::version());
  json::object config{{"Datacenter", text_of(context.objects.datacenter())},
                      {"NodeName", text_of(context.self)},
                      {"NodeID", text_of(node_id(context.self))},
                      {"Server", false},
                      {"Revision", ""},
                      {"Version", text_of(like)}};
  json::object out{{"Config", std::move(config)}};
  out["Coord"] = coordinate_view(context.cluster.read(ReadCoordinate{}).value_or(Coordinate{}));
  out["Member"] = self == nullptr ? json::object() : context.objects.member(*self);
  out["Meta"] = self == nullptr ? json::value(json::object()) : context.objects.node(*self)["Meta"];
  out["Stats"] = json::object();
  return found(json_answer(call.request, out));
}

Found read_members(const Context& context, const Call& call) {
  json::array rows;
  // There is no second cluster of servers in other datacenters.
  if (has(call.request, "wan") || call.nodes.members() == nullptr) return found(list_answer(call.request, rows));
  for (const Member& member : *call.nodes.members()) rows.push_back(context.objects.member(member));
  return found(list_answer(call.request, std::move(rows)));
}

json::object own_service(const Context& context, const ServiceInstance& instance) {
  json::object row = context.objects.service(instance, 0, 0);
  row["Datacenter"] = text_of(context.objects.datacenter());
  return row;
}

Found read_own_service(const Context& context, const Call& call) {
  for (const LocalInstance& local : context.services.instances()) {
    const ServiceInstance& instance = local.definition.instance;
    if (instance.id == call.name) return found(json_answer(call.request, own_service(context, instance)));
  }
  return found(text_answer(404, "unknown service ID: " + http::clean_text(call.name)));
}

Found read_own_services(const Context& context, const Call& call) {
  json::object rows;
  for (const LocalInstance& local : context.services.instances()) {
    json::object row = own_service(context, local.definition.instance);
    const json::string id = row.at("ID").as_string();
    rows[id] = std::move(row);
  }
  return found(map_answer(call.request, std::move(rows)));
}

Found read_own_checks(const Context& context, const Call& call) {
  json::object rows;
  for (const CheckStatus& check : context.services.member_checks())
    rows[text_of(check.definition.id)] = context.objects.check(context.self, check, nullptr);
  for (const LocalInstance& local : context.services.instances()) {
    for (const CheckStatus& check : local.checks)
      rows[text_of(check.definition.id)] = context.objects.check(context.self, check, &local.definition.instance);
  }
  return found(map_answer(call.request, std::move(rows)));
}

// For load balancers: the status says whether an instance should get requests. Of several, the worst counts.
http::Response own_health(const Context& context, const Call& call, const std::string& wanted, bool by_id) {
  const std::vector<CheckStatus> of_member = context.services.member_checks();
  const Health member_health = context.services.member_health();
  std::optional<Health> worst;
  json::array rows;
  for (const LocalInstance& local : context.services.instances()) {
    const ServiceInstance& instance = local.definition.instance;
    if ((by_id ? instance.id : instance.service) != wanted) continue;
    const Health health = std::max(member_health, local.health);
    worst = std::max(worst.value_or(health), health);
    json::array checks;
    for (const CheckStatus& check : of_member)
      checks.push_back(context.objects.check(context.self, check, nullptr));
    for (const CheckStatus& check : local.checks)
      checks.push_back(context.objects.check(context.self, check, &instance));
    rows.push_back(json::object{{"AggregatedStatus", name_of(health)},
                                {"Service", context.objects.service(instance, 0, 0)},
                                {"Checks", std::move(checks)}});
  }
  if (!worst) return text_answer(404, "this agent has no such service");
  const unsigned status = *worst == Health::passing ? 200 : *worst == Health::warning ? 429 : 503;
  if (value_of(call.request, "format") == "text") return text_answer(status, name_of(*worst));
  http::Response response =
      by_id ? json_answer(call.request, rows.front()) : json_answer(call.request, json::value(std::move(rows)));
  response.status = status;
  return response;
}

Found read_health_by_name(const Context& context, const Call& call) {
  return found(own_health(context, call, call.name, false));
}
Found read_health_by_id(const Context& context, const Call& call) {
  return found(own_health(context, call, call.name, true));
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
    reply->respond(has_left ? text_answer(200, "") : error_answer(left.error()));
    if (has_left && on_left) on_left();
  });
}

}  // namespace

std::vector<Endpoint> agent_endpoints() {
  return {{"GET", "/v1/agent/self", &read_self},
          {"GET", "/v1/agent/members", &read_members},
          {"GET", "/v1/agent/services", &read_own_services},
          {"GET", "/v1/agent/service/", &read_own_service},
          {"GET", "/v1/agent/checks", &read_own_checks},
          {"GET", "/v1/agent/health/service/name/", &read_health_by_name},
          {"GET", "/v1/agent/health/service/id/", &read_health_by_id},
          {"PUT", "/v1/agent/join/", &join_cluster},
          {"PUT", "/v1/agent/force-leave/", &force_leave},
          {"PUT", "/v1/agent/leave", &leave_cluster}};
}

}  // namespace hearsay::agent::consul
