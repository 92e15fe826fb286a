// /v1/catalog/services and /v1/catalog/service: which services there are, and their instances.
#include <boost/json/serialize.hpp>
#include <set>

#include "agent/consul/endpoint.h"
#include "agent/consul/filter.h"
#include "agent/consul/selection.h"
#include "agent/text.h"
#include "base/hash.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

// With ?node-meta or ?filter, only the instances that they accept count.
Found read_some_services(const Context& context, const Call& call) {
  std::optional<Filter> filter;
  const std::string text = value_of(call.request, "filter");
  if (!text.empty()) {
    auto parsed = Filter::parse(text);
    if (!parsed) return found(error_answer(parsed.error()));
    filter = *std::move(parsed);
  }
  json::object out;
  for (const ServiceSummary& service : context.cluster.read(ListServices{}).services) {
    const auto view = context.cluster.read(ReadService{service.service});
    if (view == nullptr) continue;
    std::set<std::string> tags;
    bool is_there = false;
    for (const FoundInstance& instance : view->instances) {
      const Member* node = call.nodes.find(instance.member);
      if (!has_wanted_meta(call.request, node)) continue;
      const auto accepted = filter ? filter->accepts(context.objects.catalogue_row(instance, node)) : true;
      if (!accepted) return found(error_answer(accepted.error()));
      if (!*accepted) continue;
      is_there = true;
      tags.insert(instance.tags.begin(), instance.tags.end());
    }
    if (!is_there) continue;
    json::array& list = out[text_of(service.service)].emplace_array();
    for (const std::string& tag : tags) list.emplace_back(text_of(tag));
  }
  std::string thing = "services " + text;
  for (const auto& [name, value] : call.request.query) {
    if (name == "node-meta") thing += "\n" + value;
  }
  const std::uint64_t hash = base::quick_hash(as_bytes(json::serialize(out)));
  const std::uint64_t index = out.empty() ? Indexes::kNone : context.indexes.of_hash(thing, hash, wall_now());
  return {index, [&call, out = std::move(out)] { return json_answer(call.request, out); }};
}

Found read_services(const Context& context, const Call& call) {
  if (has(call.request, "node-meta") || has(call.request, "filter")) return read_some_services(context, call);
  const auto list = std::make_shared<const ServiceList>(context.cluster.read(ListServices{}));
  return {context.indexes.of_version(list->version), [&call, list] {
            json::object out;
            for (const ServiceSummary& service : list->services) {
              json::array& tags = out[text_of(service.service)].emplace_array();
              for (const std::string& tag : service.tags) tags.emplace_back(text_of(tag));
            }
            return json_answer(call.request, out);
          }};
}

Found read_service_rows(const Context& context, const Call& call) {
  if (call.name.empty()) return found(text_answer(400, "Missing service name"));
  const auto view = context.cluster.read(ReadService{call.name});
  return {context.indexes.of_version(view ? view->version : 0), [&context, &call, view] {
            json::array rows;
            if (view == nullptr) return list_answer(call.request, rows);
            for (const FoundInstance* instance : select_instances(context, call, *view))
              rows.push_back(context.objects.catalogue_row(*instance, call.nodes.find(instance->member)));
            return list_answer(call.request, std::move(rows));
          }};
}

}  // namespace

std::vector<Endpoint> catalogue_endpoints() {
  return {{"GET", "/v1/catalog/services", &read_services, Topic::services},
          {"GET", "/v1/catalog/service/", &read_service_rows, Topic::service}};
}

}  // namespace hearsay::agent::consul
