#include "agent/consul/objects.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <format>

#include "agent/checks/consul_names.h"
#include "base/hex.h"
#include "base/sha256.h"
#include "base/types/serf_status.h"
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

json::array tags_view_of(const ServiceInstance& instance) {
  json::array tags;
  for (const std::string& tag : instance.tags) tags.emplace_back(text_of(tag));
  return tags;
}

// As in Consul, an IP address is tagged by itself.
json::object tagged_addresses_of(const ServiceInstance& instance) {
  auto all = instance.tagged_addresses;
  if (const auto ip = parse_address(instance.address)) {
    for (const std::string network : {"lan", "wan"})
      all.try_emplace(network + (ip->is_v4() ? "_ipv4" : "_ipv6"), TaggedAddress{instance.address, instance.port});
  }
  json::object out;
  for (const auto& [tag, place] : all)
    out[text_of(tag)] = {{"Address", text_of(place.address)}, {"Port", place.port}};
  return out;
}

json::object service_fields(const ServiceInstance& instance) {
  json::object out{{"ID", text_of(instance.id.empty() ? instance.service : instance.id)},
                   {"Service", text_of(consul_name_of(instance))},
                   {"Tags", tags_view_of(instance)},
                   {"Address", text_of(instance.address)},
                   {"Port", instance.port},
                   {"Meta", map_view(instance.meta)},
                   {"Weights", {{"Passing", instance.weight}, {"Warning", instance.weight_warning}}},
                   {"EnableTagOverride", instance.enable_tag_override}};
  if (consul_name_of(instance) != instance.service) out["Meta"].get_object().erase(kConsulNameMeta);
  if (json::object tagged = tagged_addresses_of(instance); !tagged.empty())
    out["TaggedAddresses"] = std::move(tagged);
  return out;
}

json::object check_fields(const std::string& node, const CheckResult& check, const ServiceInstance* instance) {
  return {{"Node", text_of(node)},
          {"CheckID", text_of(check.id)},
          {"Name", text_of(check.name.empty() ? check.id : check.name)},
          {"Status", name_of(check.health)},
          {"Notes", text_of(check.notes)},
          {"Output", ""},
          {"ServiceID", instance == nullptr ? json::string() : text_of(instance->id)},
          {"ServiceName", instance == nullptr ? json::string() : text_of(consul_name_of(*instance))},
          {"ServiceTags", instance == nullptr ? json::array() : tags_view_of(*instance)},
          {"Type", text_of(check.kind == name_of(CheckDefinition::Kind::command) ? "script" : check.kind)},
          {"Interval", ""},
          {"Timeout", ""},
          {"ExposedPort", 0},
          {"Definition", json::object()}};
}

// As Go prints it, because clients compare the text: "500ms", "1.5s", "1m0s", "1h0m0s".
std::string go_duration(Duration time) {
  using namespace std::chrono_literals;
  const auto with_fraction = [](Duration part, Duration unit) {
    return std::format("{:.11g}", static_cast<double>(part.count()) / static_cast<double>(unit.count()));
  };
  if (time < 1s) return with_fraction(time, 1ms) + "ms";
  const std::string hours = time < 1h ? "" : std::to_string(time / 1h) + "h";
  const std::string minutes = time < 1min ? "" : std::to_string(time % 1h / 1min) + "m";
  return hours + minutes + with_fraction(time % 1min, 1s) + "s";
}

// Clients compute the health from the checks. So if it is worse than all of them, one more check says so.
std::vector<CheckResult> explaining(std::vector<CheckResult> checks, CheckResult whole) {
  const auto is_as_bad = [&](const CheckResult& check) { return check.health >= whole.health; };
  if (whole.health != Health::passing && std::ranges::none_of(checks, is_as_bad))
    checks.push_back(std::move(whole));
  return checks;
}

// An instance that is deregistered and registered again is another one.
std::string name_of_instance(const FoundInstance& instance) {
  return instance.member + "\n" + instance.id + "\n" + std::to_string(instance.created);
}

}  // namespace

std::string uuid_of(std::string_view text) {
  auto bytes = base::sha256(as_bytes(text));
  // Some clients only accept the versions of RFC 4122. 5 means: made from a name.
  bytes[6] = static_cast<std::uint8_t>((bytes[6] & 0x0f) | 0x50);
  bytes[8] = static_cast<std::uint8_t>((bytes[8] & 0x3f) | 0x80);
  std::string out = base::to_hex(ByteView(bytes).first(16));
  for (const std::size_t dash : {8u, 13u, 18u, 23u}) out.insert(dash, 1, '-');
  return out;
}

std::string node_id(std::string_view member) { return uuid_of("hearsay node " + std::string(member)); }

json::string text_of(std::string_view text) {
  const bool is_ascii = std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
  if (is_ascii) return json::string(json::string_view(text.data(), text.size()));
  const std::string clean = http::clean_text(text);
  return json::string(json::string_view(clean.data(), clean.size()));
}

json::object Objects::node(const Member& member) const {
  const std::string ip = ip_to_string(member.address);
  const std::string family = member.address.is_v4() ? "_ipv4" : "_ipv6";
  json::object out{{"ID", node_id(member.name)},
                   {"Node", text_of(member.name)},
                   {"Address", ip},
                   {"Datacenter", text_of(datacenter_of(member, cluster_))},
                   {"TaggedAddresses", {{"lan", ip}, {"lan" + family, ip}, {"wan", ip}, {"wan" + family, ip}}},
                   {"Meta", map_view(member.tags)}};
  const std::uint64_t now = indexes_.of_now();
  indexes_.stamp(out, member.name, now, now);
  return out;
}

json::object Objects::node(const FoundInstance& instance, const Member* node) const {
  if (node != nullptr) return this->node(*node);
  Member member;
  member.name = instance.member;
  member.address = instance.member_address;
  member.zone = instance.datacenter;
  return this->node(member);
}

json::object Objects::service(const FoundInstance& instance) const {
  json::object out = service_fields(instance);
  out["Proxy"] = {{"Mode", ""}, {"MeshGateway", json::object()}, {"Expose", json::object()}};
  out["Connect"] = json::object();
  indexes_.stamp(out, name_of_instance(instance), indexes_.of_version(instance.created),
                 indexes_.of_version(instance.changed));
  return out;
}

json::array Objects::node_checks(const std::string& member, bool is_up) const {
  const std::uint64_t now = indexes_.of_now();
  json::array out;
  const auto add = [&](const CheckResult& check, const char* output) {
    json::object fields = check_fields(member, check, nullptr);
    fields["Output"] = output;
    indexes_.stamp(fields, member + "\n" + check.id, now, now);
    out.emplace_back(std::move(fields));
  };
  add({"serfHealth", "Serf Health Status", "", is_up ? Health::passing : Health::critical},
      is_up ? "Agent alive and reachable" : "Agent not live or unreachable");
  MemberFacts facts = cluster_.read(ReadMemberFacts{member});
  for (const CheckResult& check :
       explaining(std::move(facts.checks), {"_node_health", "Health that the node publishes", "", facts.health}))
    add(check, "");
  return out;
}

json::array Objects::checks(const FoundInstance& instance) const {
  const std::uint64_t changed = indexes_.of_version(instance.changed);
  json::array out;
  // A program that registers an instance with RegisterService may know its health without checks.
  for (const CheckResult& check :
       explaining(instance.checks,
                  {"service:" + instance.id, "Service '" + instance.service + "' check", "", instance.health})) {
    json::object fields = check_fields(instance.member, check, &instance);
    indexes_.stamp(fields, name_of_instance(instance) + "\n" + check.id, changed, changed);
    out.emplace_back(std::move(fields));
  }
  return out;
}

json::object Objects::health_row(const FoundInstance& instance, const Member* node) const {
  json::array all = node_checks(instance.member, instance.member_is_up);
  for (json::value& check : checks(instance)) all.push_back(std::move(check));
  json::object row;
  row["Node"] = this->node(instance, node);
  row["Service"] = service(instance);
  row["Checks"] = std::move(all);
  return row;
}

json::object Objects::catalogue_row(const FoundInstance& instance, const Member* node) const {
  json::object row = this->node(instance, node);
  json::value meta = std::move(row["Meta"]);
  row.erase("Meta");
  row["NodeMeta"] = std::move(meta);
  row["ServiceKind"] = "";
  row["ServiceSocketPath"] = "";
  for (auto& field : service(instance)) {
    const std::string name(field.key());
    row[name.ends_with("Index") ? name
        : name == "Service"     ? "ServiceName"
                                : "Service" + name] = std::move(field.value());
  }
  return row;
}

std::string Objects::own_datacenter(const Nodes& nodes) const {
  const Member* self = nodes.find(self_);
  return self == nullptr ? std::string(kDefaultDatacenter) : datacenter_of(*self, cluster_);
}

json::object Objects::own_service(const ServiceInstance& instance, const Nodes& nodes) const {
  json::object out = service_fields(instance);
  out["Datacenter"] = text_of(own_datacenter(nodes));
  for (const char* index : {"CreateIndex", "ModifyIndex"}) out[index] = Indexes::kNone;
  return out;
}

json::object Objects::own_check(const CheckStatus& status, const ServiceInstance* instance) const {
  const CheckDefinition& definition = status.definition;
  // Consul's clients look for the reason of a maintenance in the notes.
  const bool has_reason = status.kind == kMaintenanceCheck;
  json::object out = check_fields(
      self_,
      {definition.id, definition.name, status.kind, status.health, has_reason ? status.output : definition.notes},
      instance);
  if (!has_reason) out["Output"] = text_of(status.output);
  if (definition.runs() && !definition.is_alias()) {
    out["Interval"] = go_duration(definition.interval);
    out["Timeout"] = go_duration(definition.timeout);
  }
  for (const char* index : {"CreateIndex", "ModifyIndex"}) out[index] = 0;
  return out;
}

json::object Objects::member(const Member& member) const {
  json::object tags = map_view(member.tags);
  // The columns of `consul members`. Nomad reads from "build" what an agent can do. The member's own tags win.
  tags.emplace("role", "node");
  tags.emplace("dc", text_of(datacenter_of(member, cluster_)));
  tags.emplace("build", std::string(kLikeConsul) + ":hearsay");
  tags.emplace("id", node_id(member.name));
  tags.emplace("segment", "");
  tags.emplace("vsn", "2");
  const Versions& versions = member.versions;
  return {{"Name", text_of(member.name)},
          {"Addr", text_of(ip_to_string(member.address))},
          {"Port", member.address.port},
          {"Tags", std::move(tags)},
          {"Status", serf_status_number(member.status)},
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
