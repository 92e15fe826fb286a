// /v1/catalog/nodes and /v1/catalog/node, /v1/coordinate, /v1/status: the members and where they are.
#include "agent/consul/endpoint.h"
#include "agent/consul/selection.h"
#include "agent/text.h"
#include "base/hash.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

void add_node(base::Hasher& hasher, const Member& member) {
  hasher.add(member.name);
  hasher.add(ip_to_string(member.address));
  for (const auto& [key, value] : member.tags) {
    hasher.add(key);
    hasher.add(value);
  }
}

Found read_nodes(const Context& context, const Call& call) {
  base::Hasher hasher;
  for (const Member* member : call.nodes.listed()) add_node(hasher, *member);
  return {context.indexes.of_hash("nodes", hasher.value(), wall_now()), [&context, &call] {
            std::vector<const Member*> nodes;
            for (const Member* member : call.nodes.listed()) {
              if (has_wanted_meta(call.request, member)) nodes.push_back(member);
            }
            sort_by_distance(context, call.request, nodes, [](const Member* node) { return node->name; });
            json::array rows;
            for (const Member* node : nodes) rows.push_back(context.objects.node(*node));
            return list_answer(call.request, std::move(rows));
          }};
}

Found read_node(const Context& context, const Call& call) {
  if (call.name.empty()) return found(text_answer(400, "Missing node name"));
  const Member* node = call.nodes.find(call.name);
  if (node == nullptr) return {Indexes::kNone, [&call] { return json_answer(call.request, nullptr); }};
  auto instances = context.cluster.read(ReadInstances{call.name});
  base::Hasher hasher;
  add_node(hasher, *node);
  for (const FoundInstance& instance : instances) {
    hasher.add(instance.id);
    hasher.add(instance.changed);
  }
  return {context.indexes.of_hash("node " + call.name, hasher.value(), wall_now()),
          [&context, &call, node, instances = std::move(instances)] {
            json::object services;
            for (const FoundInstance& one : instances)
              services[text_of(one.id)] = context.objects.service(one, one.created, one.changed);
            return json_answer(call.request, json::object{{"Node", context.objects.node(*node)},
                                                          {"Services", std::move(services)}});
          }};
}

Found read_datacenters(const Context& context, const Call& call) {
  return found(json_answer(call.request, json::array{text_of(context.objects.datacenter())}));
}

Found read_coordinates(const Context& context, const Call& call) {
  json::array rows;
  for (const Member* node : call.nodes.listed()) {
    const auto coordinate = context.cluster.read(ReadCoordinate{node->name});
    if (!coordinate) continue;
    rows.push_back(
        json::object{{"Node", text_of(node->name)}, {"Segment", ""}, {"Coord", coordinate_view(*coordinate)}});
  }
  // They change all the time. So a waiting client is told when the members change, or when its time is up.
  base::Hasher hasher;
  for (const Member* member : call.nodes.listed()) add_node(hasher, *member);
  return {context.indexes.of_hash("coordinates", hasher.value(), wall_now()),
          [&call, rows = std::move(rows)] { return list_answer(call.request, rows); }};
}

// There is no leader, and nothing here needs one.
Found read_leader(const Context&, const Call& call) { return found(json_answer(call.request, "")); }
Found read_peers(const Context&, const Call& call) { return found(json_answer(call.request, json::array())); }

}  // namespace

std::vector<Endpoint> node_endpoints() {
  return {{"GET", "/v1/catalog/nodes", &read_nodes, Topic::nodes},
          {"GET", "/v1/catalog/node/", &read_node, Topic::node},
          {"GET", "/v1/catalog/datacenters", &read_datacenters},
          {"GET", "/v1/coordinate/nodes", &read_coordinates, Topic::nodes},
          {"GET", "/v1/status/leader", &read_leader},
          {"GET", "/v1/status/peers", &read_peers}};
}

}  // namespace hearsay::agent::consul
