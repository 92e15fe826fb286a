// /v1/catalog/nodes and /v1/catalog/node, /v1/coordinate, /v1/status: the members and where they are.
#include "agent/consul/endpoint.h"
#include "agent/consul/selection.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

Found read_nodes(const Context& context, const Call& call) {
  const auto write = [&](Rows& out) {
    out.begin_list(Shape::node);
    out.each(select_nodes(context, call), [&](const Member* node) { out.add(context.objects.node(*node)); });
  };
  return {write, basis_of(context, call)};
}

// A node and its services: by id, or as a list.
template <bool as_list>
Found read_node(const Context& context, const Call& call) {
  if (call.name.empty()) return found(text_answer(400, "Missing node name"));
  const auto write = [&](Rows& out) {
    const Member* node = select_node(context, call);
    if (node == nullptr) {
      const json::value nothing = json::object{{"Node", nullptr}, {"Services", nullptr}};
      return out.answer(as_list ? json_answer(call.request, nothing) : json_answer(call.request, nullptr));
    }
    out.put_into({{"Node", context.objects.node(*node)}}, "Services");
    as_list ? out.begin_list(Shape::service) : out.begin_map(Shape::service);
    out.each(context.cluster.read(ReadInstances{node->name}), [&](const FoundInstance& instance) {
      as_list ? out.add(context.objects.service(instance))
              : out.add(instance.id, context.objects.service(instance));
    });
  };
  return {write, basis_of(context, call)};
}

// This agent's comes first, as the nearest one does in Consul.
Found read_datacenters(const Context& context, const Call& call) {
  const std::string own = context.objects.own_datacenter(*call.nodes);
  json::array names(1, text_of(own));
  for (const std::string& name : call.nodes->datacenters(context.cluster).all()) {
    if (name != own) names.emplace_back(text_of(name));
  }
  return found(json_answer(call.request, names));
}

// Coordinates change all the time. So a waiting client is told when the members change, or when its time is up.
Found read_coordinates_of(const Context& context, const Call& call, std::vector<const Member*> nodes) {
  return {[&context, &call, wanted = std::move(nodes)](Rows& out) {
    out.begin_list(Shape::coordinate);
    out.index = context.indexes.of_answer("coordinates", call.nodes->hash(), context.indexes.of_now());
    out.each(wanted, [&](const Member* node) {
      if (const auto place = context.cluster.read(ReadCoordinate{node->name}))
        out.add(json::object{{"Node", text_of(node->name)}, {"Segment", ""}, {"Coord", coordinate_view(*place)}});
    });
  }};
}

Found read_coordinates(const Context& context, const Call& call) {
  return read_coordinates_of(context, call, select_nodes(context, call));
}

Found read_coordinate(const Context& context, const Call& call) {
  const Member* node = select_node(context, call);
  if (node == nullptr || !context.cluster.read(ReadCoordinate{node->name})) return found(text_answer(404, ""));
  return read_coordinates_of(context, call, {node});
}

// Nothing here needs a leader, but programs wait for one before they begin. So the agent names itself once it is
// ready.
std::string address_of_leader(const Context& context, const Call& call) {
  const Member* self = call.nodes->find(context.self);
  return self != nullptr && context.is_ready() ? to_string(self->address) : "";
}

Found read_leader(const Context& context, const Call& call) {
  return found(json_answer(call.request, text_of(address_of_leader(context, call))));
}

Found read_peers(const Context& context, const Call& call) {
  json::array peers;
  if (const std::string leader = address_of_leader(context, call); !leader.empty()) peers.emplace_back(leader);
  return found(json_answer(call.request, peers));
}

}  // namespace

std::vector<Endpoint> node_endpoints() {
  return {{"GET", "/v1/catalog/nodes", &read_nodes, "near node-meta filter peer", Topic::catalogue},
          {"GET", "/v1/catalog/node/", &read_node<false>, "filter peer", Topic::catalogue},
          {"GET", "/v1/catalog/node-services/", &read_node<true>, "filter peer", Topic::catalogue},
          {"GET", "/v1/catalog/datacenters", &read_datacenters},
          {"GET", "/v1/coordinate/nodes", &read_coordinates, "filter", Topic::catalogue},
          {"GET", "/v1/coordinate/node/", &read_coordinate, "", Topic::catalogue},
          {"GET", "/v1/status/leader", &read_leader},
          {"GET", "/v1/status/peers", &read_peers}};
}

}  // namespace hearsay::agent::consul
