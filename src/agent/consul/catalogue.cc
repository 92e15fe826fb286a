// /v1/catalog/services and /v1/catalog/service: which services there are, and their instances.
#include <set>

#include "agent/checks/consul_names.h"
#include "agent/consul/endpoint.h"
#include "agent/consul/selection.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

template <class Texts>
json::array list_of_texts(const Texts& texts) {
  json::array list;
  for (const std::string& text : texts) list.emplace_back(text_of(text));
  return list;
}

std::string listed_name_of(const Context& context, const std::string& service) {
  const auto view = may_be_substitute(service) ? context.cluster.read(ReadService{service}) : nullptr;
  return view && !view->instances.empty() ? consul_name_of(view->instances.front()) : service;
}

// Only the instances that the request selects count.
void write_selected_tags(const Context& context, const Call& call, const std::string& service, Rows& out) {
  const auto view = context.cluster.read(ReadService{service});
  auto instances = select_instances(context, call, view.get());
  instances.push_back(nullptr);  // the end
  const auto tags = std::make_shared<std::optional<std::set<std::string>>>();
  const bool filters = has(call.request, "filter");
  out.each(std::move(instances), [&context, &call, &out, view, tags, filters](const FoundInstance* instance) {
    if (instance == nullptr) {
      if (*tags) out.add_accepted(listed_name_of(context, view->service), list_of_texts(**tags));
    } else if (!filters ||
               out.accepts(context.objects.catalogue_row(*instance, call.nodes->find(instance->member)))) {
      if (!*tags) tags->emplace();
      (*tags)->insert(instance->tags.begin(), instance->tags.end());
    }
  });
}

Found read_services(const Context& context, const Call& call) {
  const auto write = [&](Rows& out) {
    const bool selects = !call.datacenter.empty() || has(call.request, "node-meta") ||
                         has(call.request, "filter") || has(call.request, "peer");
    ServiceList list = context.cluster.read(ListServices{});
    out.begin_map(Shape::catalogue_row);
    out.hash += list.version;  // Traefik waits here for new instances, too
    out.each(std::move(list.services), [&context, &call, &out, selects](const ServiceSummary& service) {
      if (selects) return write_selected_tags(context, call, service.service, out);
      out.add_accepted(listed_name_of(context, service.service), list_of_texts(service.tags));
    });
  };
  return {write, basis_of(context, call)};
}

void write_catalogue_row(const Context& context, const Call& call, const FoundInstance& instance, Rows& out) {
  out.add(context.objects.catalogue_row(instance, call.nodes->find(instance.member)));
}

Found read_service_rows(const Context& context, const Call& call) {
  return read_instances(context, call, Shape::catalogue_row, &write_catalogue_row);
}

}  // namespace

std::vector<Endpoint> catalogue_endpoints() {
  return {{"GET", "/v1/catalog/services", &read_services, "node-meta filter peer", Topic::catalogue},
          {"GET", "/v1/catalog/service/", &read_service_rows, "tag near node-meta filter peer", Topic::service}};
}

}  // namespace hearsay::agent::consul
