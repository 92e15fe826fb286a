#include "agent/consul/objects.h"

#include <algorithm>
#include <boost/json/array.hpp>

#include "base/sha256.h"
#include "http/json.h"

namespace hearsay::agent::consul {
namespace {

namespace json = boost::json;

template <class Map>
json::object map_view(const Map& map) {
  json::object out;
  for (const auto& [key, value] : map) out[text_of(key)] = text_of(value);
  return out;
}

json::object weights_of(const ServiceInstance& instance) {
  return {{"Passing", instance.weight}, {"Warning", instance.weight_warning}};
}

json::object addresses_of(const std::string& ip) { return {{"lan", text_of(ip)}, {"wan", text_of(ip)}}; }

unsigned status_number(Status status) {
  switch (status) {
    case Status::alive:
    case Status::suspect:
      return 1;
    case Status::leaving:
      return 2;
    case Status::left:
      return 3;
    case Status::failed:
      return 4;
  }
  return 0;
}

}  // namespace

std::string uuid_of(std::string_view text) {
  auto bytes = base::sha256(as_bytes(text));
  // Some clients only accept the versions of RFC 4122. 5 means: made from a name.
  bytes[6] = static_cast<std::uint8_t>((bytes[6] & 0x0f) | 0x50);
  bytes[8] = static_cast<std::uint8_t>((bytes[8] & 0x3f) | 0x80);
  std::string out;
  for (std::size_t i = 0; i < 16; ++i) {
    if (i == 4 || i == 6 || i == 8 || i == 10) out.push_back('-');
    out.push_back("0123456789abcdef"[bytes[i] >> 4]);
    out.push_back("0123456789abcdef"[bytes[i] & 15]);
  }
  return out;
}

std::string node_id(std::string_view member) { return uuid_of("hearsay node " + std::string(member)); }

json::string text_of(std::string_view text) {
  const bool is_ascii = std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
  if (is_ascii) return json::string(json::string_view(text.data(), text.size()));
  const std::string clean = http::clean_text(text);
  return json::string(json::string_view(clean.data(), clean.size()));
}

Nodes::Nodes(Members members) : members_(std::move(members)) {
  for (const Member& member : *members_) {
    if (member.status != Status::left) listed_.push_back(&member);
  }
  std::ranges::sort(listed_, {}, &Member::name);
}

const Member* Nodes::find(std::string_view name) const {
  const auto found = std::ranges::lower_bound(listed_, name, {}, &Member::name);
  return found == listed_.end() || (*found)->name != name ? nullptr : *found;
}

json::object Objects::node(const Member& member) const {
  const std::string ip = ip_to_string(member.address);
  return {{"ID", text_of(node_id(member.name))},
          {"Node", text_of(member.name)},
          {"Address", text_of(ip)},
          {"Datacenter", text_of(datacenter_)},
          {"TaggedAddresses", addresses_of(ip)},
          {"Meta", map_view(member.tags)},
          {"CreateIndex", 1},
          {"ModifyIndex", std::uint64_t{member.incarnation.value} + 1}};
}

json::object Objects::node(const FoundInstance& instance, const Member* node) const {
  if (node != nullptr) return this->node(*node);
  Member member;
  member.name = instance.member;
  member.address = instance.member_address;
  return this->node(member);
}

json::array tags_view_of(const ServiceInstance& instance) {
  json::array tags;
  for (const std::string& tag : instance.tags) tags.emplace_back(text_of(tag));
  return tags;
}

json::object Objects::service(const ServiceInstance& instance, std::uint64_t created, std::uint64_t changed) const {
  return {{"ID", text_of(instance.id.empty() ? instance.service : instance.id)},
          {"Service", text_of(instance.service)},
          {"Tags", tags_view_of(instance)},
          {"Address", text_of(instance.address)},
          {"Port", instance.port},
          {"Meta", map_view(instance.meta)},
          {"Weights", weights_of(instance)},
          {"EnableTagOverride", false},
          {"CreateIndex", indexes_.of_version(created)},
          {"ModifyIndex", indexes_.of_version(changed)}};
}

json::object Objects::check(const CheckView& check) const {
  const ServiceInstance* instance = check.instance;
  return {{"Node", text_of(check.node)},
          {"CheckID", text_of(check.id)},
          {"Name", text_of(check.name.empty() ? check.id : check.name)},
          {"Status", name_of(check.health)},
          {"Notes", text_of(check.notes)},
          {"Output", text_of(check.output)},
          {"ServiceID", instance == nullptr ? json::string() : text_of(instance->id)},
          {"ServiceName", instance == nullptr ? json::string() : text_of(instance->service)},
          {"ServiceTags", instance == nullptr ? json::array() : tags_view_of(*instance)},
          {"Type", text_of(check.kind)},
          {"Definition", json::object()},
          {"CreateIndex", indexes_.of_version(check.created)},
          {"ModifyIndex", indexes_.of_version(check.changed)}};
}

json::object Objects::node_check(const std::string& member, Health health) const {
  const char* output = health == Health::passing   ? "Agent alive and reachable"
                       : health == Health::warning ? "Agent alive and reachable, but its own checks warn"
                                                   : "Agent not live or unreachable, or its own checks fail";
  return check({member, "serfHealth", "Serf Health Status", health, "", output});
}

json::object Objects::check(const std::string& node, const CheckStatus& status,
                            const ServiceInstance* instance) const {
  const CheckDefinition& definition = status.definition;
  CheckView view{node,          definition.id, definition.name, status.health, definition.notes,
                 status.output, status.kind,   instance};
  // Consul's clients look for the reason there.
  if (status.kind == "maintenance") view.notes.swap(view.output);
  return check(view);
}

json::array Objects::checks(const FoundInstance& instance) const {
  json::array out;
  Health worst = Health::passing;
  const auto add = [&](const CheckResult& result) {
    worst = std::max(worst, result.health);
    out.push_back(check({instance.member, result.id, result.name, result.health, "", "", result.kind, &instance,
                         instance.created, instance.changed}));
  };
  for (const CheckResult& result : instance.checks) add(result);
  // A program that registers an instance with RegisterService may know its health without checks.
  if (instance.health > worst)
    add({"service:" + instance.id, "Service '" + instance.service + "' check", "", instance.health});
  return out;
}

json::object Objects::health_row(const FoundInstance& instance, const Member* node) const {
  json::array all{node_check(instance.member, instance.member_health)};
  for (json::value& one : checks(instance)) all.push_back(std::move(one));
  return {{"Node", this->node(instance, node)},
          {"Service", service(instance, instance.created, instance.changed)},
          {"Checks", std::move(all)}};
}

json::object Objects::catalogue_row(const FoundInstance& instance, const Member* node) const {
  json::object row = this->node(instance, node);
  json::value meta = std::move(row["Meta"]);
  row.erase("Meta");
  row["NodeMeta"] = std::move(meta);
  row["ServiceID"] = text_of(instance.id);
  row["ServiceName"] = text_of(instance.service);
  row["ServiceTags"] = tags_view_of(instance);
  row["ServiceAddress"] = text_of(instance.address);
  row["ServicePort"] = instance.port;
  row["ServiceMeta"] = map_view(instance.meta);
  row["ServiceWeights"] = weights_of(instance);
  row["ServiceEnableTagOverride"] = false;
  row["ServiceKind"] = "";
  row["CreateIndex"] = indexes_.of_version(instance.created);
  row["ModifyIndex"] = indexes_.of_version(instance.changed);
  return row;
}

json::object Objects::member(const Member& member) const {
  json::object tags = map_view(member.tags);
  // The columns of `consul members`.
  if (!tags.contains("role")) tags["role"] = "node";
  if (!tags.contains("dc")) tags["dc"] = text_of(datacenter_);
  const Versions& versions = member.versions;
  return {{"Name", text_of(member.name)},
          {"Addr", text_of(ip_to_string(member.address))},
          {"Port", member.address.port},
          {"Tags", std::move(tags)},
          {"Status", status_number(member.status)},
          {"ProtocolMin", versions[0]},
          {"ProtocolMax", versions[1]},
          {"ProtocolCur", versions[2]},
          {"DelegateMin", versions[3]},
          {"DelegateMax", versions[4]},
          {"DelegateCur", versions[5]}};
}

json::object coordinate_view(const Coordinate& coordinate) {
  return {{"Vec", json::array(coordinate.position.begin(), coordinate.position.end())},
          {"Error", coordinate.error},
          {"Adjustment", coordinate.adjustment},
          {"Height", coordinate.height}};
}

}  // namespace hearsay::agent::consul
