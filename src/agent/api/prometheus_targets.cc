// /v1/prometheus: what Prometheus finds with http_sd_configs: the instances of services, and the agents themselves.
//
// Unhealthy ones are told, too: Prometheus shall see that they are down.
#include <algorithm>
#include <boost/json/value.hpp>
#include <cctype>

#include "agent/api/all.h"
#include "agent/api/json_list.h"
#include "agent/api/services.h"
#include "agent/api/views.h"
#include "hearsay/state.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

// Prometheus refuses the whole list because of one label with other characters.
std::string label_of(std::string_view prefix, std::string_view key) {
  std::string label(prefix);
  for (const char c : key) label += std::isalnum(static_cast<unsigned char>(c)) != 0 ? c : '_';
  return label;
}

void put_labels(std::string_view prefix, const Tags& tags, Tags& labels) {
  for (const auto& [key, value] : tags) labels[label_of(prefix, key)] = value;
}

using Targets = std::vector<api::PrometheusTarget>;

api::PrometheusTarget instance_target(const FoundInstance& instance) {
  std::string tags = ",";  // as with Consul, so that a pattern ",eu," finds whole tags
  for (const std::string& tag : instance.tags) tags += tag + ",";
  Tags labels{{"service", instance.service},
              {"member", instance.member},
              {"__meta_hearsay_id", instance.id},
              {"__meta_hearsay_health", name_of(instance.overall())},
              {"__meta_hearsay_tags", tags}};
  put_labels("__meta_hearsay_meta_", instance.meta, labels);
  const std::string host = instance.host();
  const bool is_ip_6 = host.contains(':');
  return api::PrometheusTarget{{(is_ip_6 ? "[" + host + "]" : host) + ":" + std::to_string(instance.port)},
                               std::move(labels)};
}

NextItem instance_targets(const Cluster& cluster, std::vector<std::string> services,
                          std::vector<std::string> tags) {
  if (services.empty()) {
    for (const ServiceSummary& service : cluster.read(ListServices{}).services) services.push_back(service.service);
  }
  const auto view = [find =
                         FindInstances{{}, Health::critical, std::move(tags), {}}](const FoundInstance& instance) {
    return instance.port != 0 && is_wanted(find, instance) ? std::optional(instance_target(instance))
                                                           : std::nullopt;
  };
  return [&cluster, view, names = std::move(services), at = std::size_t{0},
          of_service = NextItem()]() mutable -> std::optional<json::value> {
    if (auto item = of_service ? of_service() : std::nullopt) return item;
    if (at == names.size()) return std::nullopt;
    of_service = views_of(instances_of(cluster, names[at++]), view);
    return json::value();
  };
}

void list_instance_targets(Cluster& cluster, const api::TargetFilter& request, const ReplyWith<Targets>& reply) {
  reply.send_slices([&cluster, request] {
    return Slices<Targets>{json_list(instance_targets(cluster, request.service, request.tag))};
  });
}

// "10.0.0.1:7980" from "http=10.0.0.1:7980", which may stand among others. Empty: there is none.
std::string place_after(std::string_view prefix, std::string_view addresses) {
  while (!addresses.empty()) {
    const std::size_t end = std::min(addresses.find_first_of(", "), addresses.size());
    if (addresses.starts_with(prefix)) return std::string(addresses.substr(prefix.size(), end - prefix.size()));
    addresses.remove_prefix(std::min(end + 1, addresses.size()));
  }
  return "";
}

// `states` are sorted by member.
std::optional<api::PrometheusTarget> agent_target(const std::vector<NodeState>& states, const Member& member) {
  const auto state = std::ranges::lower_bound(states, member.name, {}, &NodeState::member);
  if (state == states.end() || state->member != member.name || member.status == Status::left) return std::nullopt;
  const auto item = std::ranges::find(state->items, state_keys::kAddresses, &StateItem::key);
  if (item == state->items.end()) return std::nullopt;
  const std::string secure = place_after("https=", item->value);
  const std::string place = secure.empty() ? place_after("http=", item->value) : secure;
  if (place.empty()) return std::nullopt;
  Tags labels{{"member", member.name}, {"__meta_hearsay_status", name_of(member.status)}};
  if (!secure.empty()) labels["__scheme__"] = "https";
  put_labels("__meta_hearsay_tag_", member.tags, labels);
  return api::PrometheusTarget{{place}, std::move(labels)};
}

void list_agent_targets(Cluster& cluster, api::Nothing, const ReplyWith<Targets>& reply) {
  cluster.members([&cluster, reply](const Cluster::Members& members, Now) {
    reply.send_slices([&cluster, members] {
      auto view = [states = cluster.read(ReadStates{{std::string(state_keys::kAddresses)}})](const Member& member) {
        return agent_target(states, member);
      };
      return Slices<Targets>{json_list(views_of(members, std::move(view)))};
    });
  });
}

}  // namespace

void add_prometheus_routes(Router& router, Cluster& cluster) {
  router.serve(api::kListServiceTargets, &list_instance_targets, cluster);
  router.serve(api::kListAgentTargets, &list_agent_targets, cluster);
}

}  // namespace hearsay::agent
