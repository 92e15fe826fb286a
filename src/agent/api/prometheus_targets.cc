// /v1/prometheus: what Prometheus finds with http_sd_configs: the instances of services, and the agents themselves.
//
// Unhealthy ones are told, too: Prometheus shall see that they are down.
#include <algorithm>
#include <boost/json/value.hpp>
#include <cctype>

#include "agent/api/body.h"
#include "agent/api/json_list.h"
#include "agent/api/services.h"
#include "agent/api/views.h"
#include "hearsay/state.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

namespace json = boost::json;

// Prometheus refuses the whole list because of one label with other characters.
std::string label_of(std::string_view prefix, std::string_view key) {
  std::string label(prefix);
  for (const char c : key) label += std::isalnum(static_cast<unsigned char>(c)) != 0 ? c : '_';
  return label;
}

void put_labels(std::string_view prefix, const Tags& tags, json::object& labels) {
  for (const auto& [key, value] : tags) labels[label_of(prefix, key)] = http::clean_text(value);
}

json::object target(std::string_view place, json::object labels) {
  return {{"targets", json::array{json::string(http::clean_text(place))}}, {"labels", std::move(labels)}};
}

json::object instance_target(const FoundInstance& instance) {
  std::string tags = ",";  // as with Consul, so that a pattern ",eu," finds whole tags
  for (const std::string& tag : instance.tags) tags += tag + ",";
  json::object labels{{"service", http::clean_text(instance.service)},
                      {"member", http::clean_text(instance.member)},
                      {"__meta_hearsay_id", http::clean_text(instance.id)},
                      {"__meta_hearsay_health", name_of(instance.overall())},
                      {"__meta_hearsay_tags", http::clean_text(tags)}};
  put_labels("__meta_hearsay_meta_", instance.meta, labels);
  const std::string host = instance.host();
  const bool is_ip_6 = host.find(':') != std::string::npos;
  return target((is_ip_6 ? "[" + host + "]" : host) + ":" + std::to_string(instance.port), std::move(labels));
}

NextItem instance_targets(const Cluster& cluster, std::vector<std::string> services,
                          std::vector<std::string> tags) {
  if (services.empty()) {
    for (const ServiceSummary& one : cluster.read(ListServices{}).services) services.push_back(one.service);
  }
  const auto view = [find = FindInstances{{}, Health::critical, std::move(tags), {}}](const FoundInstance& one) {
    return one.port != 0 && is_wanted(find, one) ? json::value(instance_target(one)) : json::value();
  };
  return [&cluster, view, names = std::move(services), at = std::size_t{0},
          of_service = NextItem()]() mutable -> std::optional<json::value> {
    if (auto item = of_service ? of_service() : std::nullopt) return item;
    if (at == names.size()) return std::nullopt;
    of_service = views_of(instances_of(cluster, names[at++]), view);
    return json::value();
  };
}

void list_instance_targets(const Cluster& cluster, const http::Request& request, const Reply& reply) {
  std::vector<std::string> services;
  std::vector<std::string> tags;
  const auto read = read_parameters(request, "ask for example for /v1/prometheus/targets?service=web&tag=metrics",
                                    [&](auto name, const auto& value) -> Result<bool> {
                                      if (name != "service" && name != "tag") return false;
                                      (name == "tag" ? tags : services).push_back(value);
                                      return true;
                                    });
  if (!read) return reply->respond(http::error_response(read.error()));
  reply->respond_in_slices(
      "", [&cluster, services, tags] { return json_list(instance_targets(cluster, services, tags)); });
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
json::value agent_target(const std::vector<NodeState>& states, const Member& member) {
  const auto state = std::ranges::lower_bound(states, member.name, {}, &NodeState::member);
  if (state == states.end() || state->member != member.name || member.status == Status::left) return nullptr;
  const auto item = std::ranges::find(state->items, state_keys::kAddresses, &StateItem::key);
  if (item == state->items.end()) return nullptr;
  const std::string secure = place_after("https=", item->value);
  const std::string place = secure.empty() ? place_after("http=", item->value) : secure;
  if (place.empty()) return nullptr;
  json::object labels{{"member", http::clean_text(member.name)}, {"__meta_hearsay_status", name_of(member.status)}};
  if (!secure.empty()) labels["__scheme__"] = "https";
  put_labels("__meta_hearsay_tag_", member.tags, labels);
  return target(place, std::move(labels));
}

void list_agent_targets(Cluster& cluster, const Reply& reply) {
  cluster.members([&cluster, reply](const Cluster::Members& members, Now) {
    reply->respond_in_slices("", [&cluster, members] {
      auto view = [states = cluster.read(ReadStates{{std::string(state_keys::kAddresses)}})](const Member& member) {
        return agent_target(states, member);
      };
      return json_list(views_of(members, std::move(view)));
    });
  });
}

}  // namespace

std::vector<Route> prometheus_routes(Cluster& cluster) {
  return {{"GET", "/v1/prometheus/targets",
           [&cluster](const auto& request, const auto&, Reply reply) {
             list_instance_targets(cluster, request, reply);
           }},
          {"GET", "/v1/prometheus/agents",
           [&cluster](const auto&, const auto&, Reply reply) { list_agent_targets(cluster, reply); }}};
}

}  // namespace hearsay::agent
