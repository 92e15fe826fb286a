// /v1/health: the instances of a service with their checks, and the checks of a service, of a node, or of all.
#include "agent/consul/endpoint.h"
#include "agent/consul/selection.h"

namespace hearsay::agent::consul {
namespace {

void write_health_row(const Context& context, const Call& call, const FoundInstance& instance, Rows& out) {
  const bool only_passing = read_switch(call.request, "passing") == true;
  if (only_passing && instance.overall() != Health::passing) return;
  const boost::json::value row = context.objects.health_row(instance, call.nodes->find(instance.member));
  // A member's checks may arrive a moment before its health.
  for (const auto& check : row.at("Checks").get_array()) {
    if (only_passing && check.at("Status").get_string() != "passing") return;
  }
  out.add(row);
}

Found read_healthy_rows(const Context& context, const Call& call) {
  if (!read_switch(call.request, "passing")) return found(text_answer(400, "Invalid value for ?passing"));
  return read_instances(context, call, Shape::health_row, &write_health_row);
}

void write_checks(const Context& context, const Call&, const FoundInstance& instance, Rows& out) {
  for (const auto& check : context.objects.checks(instance)) out.add(check);
}

Found read_checks_of_service(const Context& context, const Call& call) {
  return read_instances(context, call, Shape::check, &write_checks);
}

// The checks of a node, and then those of its instances. `state` may be "any".
void write_checks_of_node(const Context& context, const Member& node, std::string_view state, Rows& out) {
  const auto add = [&out, state](const boost::json::array& checks) {
    for (const auto& check : checks) {
      if (state == "any" || state == std::string_view(check.at("Status").get_string())) out.add(check);
    }
  };
  auto instances = context.cluster.read(ReadInstances{node.name});
  const bool is_up =
      instances.empty() ? node.status != Status::failed && !node.unreachable_since : instances.front().member_is_up;
  add(context.objects.node_checks(node.name, is_up));
  out.each(std::move(instances),
           [&context, add](const FoundInstance& instance) { add(context.objects.checks(instance)); });
}

Found read_checks_of_node(const Context& context, const Call& call) {
  if (call.name.empty()) return found(text_answer(400, "Missing node name"));
  const auto write = [&](Rows& out) {
    out.begin_list(Shape::check);
    if (const Member* node = select_node(context, call)) write_checks_of_node(context, *node, "any", out);
  };
  return {write, basis_of(context, call)};
}

Found read_checks_in_state(const Context& context, const Call& call) {
  if (call.name != "any" && call.name != "unknown" && !read_health(call.name))
    return found(text_answer(400, "Bad state: it is any, passing, warning or critical"));
  const auto write = [&](Rows& out) {
    out.begin_list(Shape::check);
    // Fabio waits only here, also for changes of the instances themselves.
    if (call.name == "any") out.hash += context.cluster.read(ListServices{}).version;
    out.each(select_nodes(context, call),
             [&context, &call, &out](const Member* node) { write_checks_of_node(context, *node, call.name, out); });
  };
  return {write, basis_of(context, call)};
}

}  // namespace

std::vector<Endpoint> health_endpoints() {
  return {
      {"GET", "/v1/health/service/", &read_healthy_rows, "passing tag near node-meta filter peer", Topic::service},
      {"GET", "/v1/health/checks/", &read_checks_of_service, "tag near node-meta filter peer", Topic::service},
      {"GET", "/v1/health/node/", &read_checks_of_node, "filter peer", Topic::catalogue},
      {"GET", "/v1/health/state/", &read_checks_in_state, "near node-meta filter peer", Topic::catalogue}};
}

}  // namespace hearsay::agent::consul
