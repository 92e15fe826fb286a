// /v1/health: the instances of a service with their checks, and the checks of a service, of a node, or of all.
#include "agent/consul/endpoint.h"
#include "agent/consul/selection.h"
#include "agent/text.h"
#include "base/hash.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

http::Response healthy_rows(const Context& context, const Call& call, const ServiceView* view, bool only_passing) {
  json::array rows;
  if (view == nullptr) return list_answer(call.request, rows);
  for (const FoundInstance* instance : select_instances(context, call, *view)) {
    if (only_passing && instance->overall() != Health::passing) continue;
    rows.push_back(context.objects.health_row(*instance, call.nodes.find(instance->member)));
  }
  return list_answer(call.request, std::move(rows));
}

Found read_healthy_rows(const Context& context, const Call& call) {
  if (call.name.empty()) return found(text_answer(400, "Missing service name"));
  const auto passing = read_switch(call.request, "passing");
  if (!passing) return found(text_answer(400, "Invalid value for ?passing"));
  const auto view = context.cluster.read(ReadService{call.name});
  return {context.indexes.of_version(view ? view->version : 0), [&context, &call, view, passing] {
            return context.recent.get(call.request, view, call.nodes.members(),
                                      [&] { return healthy_rows(context, call, view.get(), *passing); });
          }};
}

Found read_checks_of_service(const Context& context, const Call& call) {
  if (call.name.empty()) return found(text_answer(400, "Missing service name"));
  const auto view = context.cluster.read(ReadService{call.name});
  return {context.indexes.of_version(view ? view->version : 0), [&context, &call, view] {
            json::array rows;
            if (view == nullptr) return list_answer(call.request, rows);
            for (const FoundInstance* instance : select_instances(context, call, *view)) {
              for (json::value& check : context.objects.checks(*instance)) rows.push_back(std::move(check));
            }
            return list_answer(call.request, std::move(rows));
          }};
}

// A node, its health, and its instances.
struct NodeHealth {
  std::string member;
  Health health = Health::passing;
  std::vector<FoundInstance> instances;
};

NodeHealth health_of_node(const Cluster& cluster, const Member& member) {
  NodeHealth node{member.name, Health::passing, cluster.read(ReadInstances{member.name})};
  if (!node.instances.empty()) {
    node.health = node.instances.front().member_health;
  } else if (member.status == Status::failed || member.unreachable_since) {
    node.health = Health::critical;
  } else if (const auto state = cluster.read(ReadState{member.name})) {
    const auto said = std::ranges::find(state->items, state_keys::kHealth, &StateItem::key);
    if (said != state->items.end()) node.health = read_health(said->value).value_or(Health::passing);
  }
  return node;
}

void add_health(base::Hasher& hasher, const NodeHealth& node) {
  hasher.add(node.member);
  hasher.add(static_cast<std::uint64_t>(node.health));
  for (const FoundInstance& instance : node.instances) {
    hasher.add(instance.id);
    hasher.add(instance.changed);
  }
}

// "serfHealth" comes first.
json::array checks_of_node(const Context& context, const NodeHealth& node) {
  json::array checks{context.objects.node_check(node.member, node.health)};
  for (const FoundInstance& instance : node.instances) {
    for (json::value& check : context.objects.checks(instance)) checks.push_back(std::move(check));
  }
  return checks;
}

Found read_checks_of_node(const Context& context, const Call& call) {
  if (call.name.empty()) return found(text_answer(400, "Missing node name"));
  const Member* member = call.nodes.find(call.name);
  if (member == nullptr) return {Indexes::kNone, [&call] { return json_answer(call.request, json::array()); }};
  NodeHealth node = health_of_node(context.cluster, *member);
  base::Hasher hasher;
  add_health(hasher, node);
  return {context.indexes.of_hash("health " + call.name, hasher.value(), wall_now()),
          [&context, &call, node = std::move(node)] {
            return list_answer(call.request, checks_of_node(context, node));
          }};
}

Found read_checks_in_state(const Context& context, const Call& call) {
  if (call.name != "any" && !read_health(call.name))
    return found(text_answer(400, "Bad state: it is any, passing, warning or critical"));
  std::vector<NodeHealth> nodes;
  base::Hasher hasher;
  for (const Member* member : call.nodes.listed()) {
    if (!has_wanted_meta(call.request, member)) continue;
    nodes.push_back(health_of_node(context.cluster, *member));
    add_health(hasher, nodes.back());
  }
  std::string thing = "checks";
  for (const auto& [name, value] : call.request.query) {
    if (name == "node-meta") thing += "\n" + value;
  }
  const std::uint64_t index = context.indexes.of_hash(thing, hasher.value(), wall_now());
  return {index, [&context, &call, nodes = std::move(nodes)]() mutable {
            sort_by_distance(context, call.request, nodes, [](const NodeHealth& node) { return node.member; });
            json::array rows;
            for (const NodeHealth& node : nodes) {
              for (json::value& check : checks_of_node(context, node)) {
                const auto& status = check.at("Status").as_string();
                if (call.name == "any" || call.name == std::string_view(status.data(), status.size()))
                  rows.push_back(std::move(check));
              }
            }
            return list_answer(call.request, std::move(rows));
          }};
}

}  // namespace

std::vector<Endpoint> health_endpoints() {
  return {{"GET", "/v1/health/service/", &read_healthy_rows, Topic::service},
          {"GET", "/v1/health/checks/", &read_checks_of_service, Topic::service},
          {"GET", "/v1/health/node/", &read_checks_of_node, Topic::node},
          {"GET", "/v1/health/state/", &read_checks_in_state, Topic::checks}};
}

}  // namespace hearsay::agent::consul
