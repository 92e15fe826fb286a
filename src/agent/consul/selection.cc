#include "agent/consul/selection.h"

#include <algorithm>
#include <chrono>
#include <map>

#include "base/ascii.h"
#include "base/hash.h"

namespace hearsay::agent::consul {
namespace {

bool has_wanted_tags(const http::Request& request, const ServiceInstance& instance) {
  return std::ranges::all_of(request.query, [&](const auto& parameter) {
    if (parameter.first != "tag") return true;
    const std::string wanted = base::lower_case(parameter.second);
    return std::ranges::any_of(instance.tags, [&](const auto& tag) { return base::lower_case(tag) == wanted; });
  });
}

// Whether a node has everything that ?node-meta=KEY:VALUE wants. `node` may be null.
bool has_wanted_meta(const http::Request& request, const Member* node) {
  return std::ranges::all_of(request.query, [&](const auto& parameter) {
    if (parameter.first != "node-meta") return true;
    if (node == nullptr) return false;
    const std::size_t colon = std::min(parameter.second.find(':'), parameter.second.size());
    const auto tag = node->tags.find(parameter.second.substr(0, colon));
    if (tag == node->tags.end()) return false;
    return colon == parameter.second.size() || tag->second == parameter.second.substr(colon + 1);
  });
}

// No cluster is a peer of this one, so a peer has nothing.
bool asks_peer(const Call& call) { return !value_of(call.request, "peer").empty(); }

bool is_wanted_node(const Context& context, const Call& call, const Member& node) {
  return !asks_peer(call) && has_wanted_meta(call.request, &node) &&
         (call.datacenter.empty() || datacenter_of(node, context.cluster) == call.datacenter);
}

template <class Row>
void sort_by_distance(const Context& context, const Call& call, std::vector<const Row*>& rows,
                      std::string Row::* member) {
  const std::string near = value_of(call.request, "near");
  if (near.empty()) return;
  const std::string from = near == "_agent" ? context.self : near;
  std::map<std::string, std::size_t> places{{from, 0}};
  for (const Distance& other : context.cluster.read(ReadNearest{from})) places.emplace(other.member, places.size());
  std::vector<std::vector<const Row*>> by_place(places.size() + 1);
  for (const Row* row : rows) {
    const auto place = places.find(row->*member);
    by_place[place == places.end() ? places.size() : place->second].push_back(row);
  }
  rows.clear();
  for (const auto& some : by_place) rows.insert(rows.end(), some.begin(), some.end());
}

}  // namespace

std::uint64_t basis_of(const Call& call, std::uint64_t version) {
  base::Hasher hasher;
  hasher.add(version);
  hasher.add(call.nodes->hash());
  hasher.add(call.datacenter);
  if (has(call.request, "near"))  // distances change all the time
    hasher.add(
        static_cast<std::uint64_t>(std::chrono::steady_clock::now().time_since_epoch() / std::chrono::seconds(1)));
  return hasher.value();
}

std::uint64_t basis_of(const Context& context, const Call& call) {
  return basis_of(call, context.cluster.read(ReadCatalogueVersion{}));
}

std::vector<const Member*> select_nodes(const Context& context, const Call& call) {
  std::vector<const Member*> nodes = call.nodes->listed();
  std::erase_if(nodes, [&](const Member* node) { return !is_wanted_node(context, call, *node); });
  sort_by_distance(context, call, nodes, &Member::name);
  return nodes;
}

const Member* select_node(const Context& context, const Call& call) {
  const Member* node = call.nodes->find_any_case(call.name);
  return node != nullptr && is_wanted_node(context, call, *node) ? node : nullptr;
}

std::vector<const FoundInstance*> select_instances(const Context& context, const Call& call,
                                                   const ServiceView* view) {
  std::vector<const FoundInstance*> rows;
  if (view == nullptr || asks_peer(call)) return rows;
  for (const FoundInstance& instance : view->instances) {
    if (!call.datacenter.empty() && datacenter_of(instance) != call.datacenter) continue;
    if (has_wanted_tags(call.request, instance) && has_wanted_meta(call.request, call.nodes->find(instance.member)))
      rows.push_back(&instance);
  }
  sort_by_distance(context, call, rows, &FoundInstance::member);
  return rows;
}

Found read_instances(const Context& context, const Call& call, Shape shape, WriteInstance write) {
  if (call.name.empty()) return found(text_answer(400, "Missing service name"));
  const auto view = context.cluster.read(ReadService{call.name});
  const std::uint64_t version = view ? view->version : 0;
  return {[&context, &call, view, shape, write](Rows& out) {
            out.begin_list(shape);
            out.each(select_instances(context, call, view.get()),
                     [&context, &call, &out, write](const FoundInstance* instance) {
                       write(context, call, *instance, out);
                     });
          },
          basis_of(call, version), version};
}

}  // namespace hearsay::agent::consul
