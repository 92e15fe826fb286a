#include "agent/consul/selection.h"

#include "agent/consul/filter.h"
#include "base/ascii.h"
#include "dns/name.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

bool has_wanted_tags(const http::Request& request, const ServiceInstance& instance) {
  return std::ranges::all_of(request.query, [&](const auto& parameter) {
    if (parameter.first != "tag" || parameter.second.empty()) return true;
    const std::string wanted = base::lower_case(parameter.second);
    return std::ranges::any_of(instance.tags, [&](const auto& tag) { return base::lower_case(tag) == wanted; });
  });
}

// Calls `keep` with each row that the filter accepts. Returns the refusal of a wrong filter.
template <class Rows, class RowOf, class Keep>
std::optional<http::Response> each_accepted(const http::Request& request, Rows& rows, RowOf row_of, Keep keep) {
  const std::string text = value_of(request, "filter");
  std::optional<Filter> filter;
  if (!text.empty()) {
    auto parsed = Filter::parse(text);
    if (!parsed) return error_answer(parsed.error());
    filter = *std::move(parsed);
  }
  for (auto& entry : rows) {
    const auto accepted = filter ? filter->accepts(row_of(entry)) : true;
    if (!accepted) return error_answer(accepted.error());
    if (*accepted) keep(entry);
  }
  return std::nullopt;
}

}  // namespace

bool has_wanted_meta(const http::Request& request, const Member* node) {
  return std::ranges::all_of(request.query, [&](const auto& parameter) {
    if (parameter.first != "node-meta" || parameter.second.empty()) return true;
    if (node == nullptr) return false;
    const std::size_t colon = std::min(parameter.second.find(':'), parameter.second.size());
    const auto tag = node->tags.find(parameter.second.substr(0, colon));
    if (tag == node->tags.end()) return false;
    return colon == parameter.second.size() || tag->second == parameter.second.substr(colon + 1);
  });
}

std::vector<const FoundInstance*> select_instances(const Context& context, const Call& call,
                                                   const ServiceView& view) {
  std::vector<const FoundInstance*> rows;
  for (const FoundInstance& instance : view.instances) {
    if (has_wanted_tags(call.request, instance) && has_wanted_meta(call.request, call.nodes.find(instance.member)))
      rows.push_back(&instance);
  }
  sort_by_distance(context, call.request, rows, [](const FoundInstance* row) { return row->member; });
  return rows;
}

std::map<std::string, std::size_t> places_by_distance(const Context& context, const http::Request& request) {
  const std::string near = value_of(request, "near");
  std::map<std::string, std::size_t> places;
  if (near.empty()) return places;
  const std::string from = near == "_agent" ? context.self : near;
  places.emplace(from, 0);
  for (const Distance& other : context.cluster.read(ReadNearest{from})) places.emplace(other.member, places.size());
  return places;
}

http::Response list_answer(const http::Request& request, json::array rows) {
  json::array out;
  const auto refusal = each_accepted(
      request, rows, [](const json::value& row) -> const json::value& { return row; },
      [&](json::value& row) { out.push_back(std::move(row)); });
  return refusal ? *refusal : json_answer(request, std::move(out));
}

http::Response map_answer(const http::Request& request, json::object rows) {
  json::object out;
  const auto refusal = each_accepted(
      request, rows, [](const auto& entry) -> const json::value& { return entry.value(); },
      [&](auto& entry) { out[entry.key()] = std::move(entry.value()); });
  return refusal ? *refusal : json_answer(request, std::move(out));
}

}  // namespace hearsay::agent::consul
