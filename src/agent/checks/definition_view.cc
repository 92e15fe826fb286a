// Writes the definition of a service or a check as JSON, in the form that definition.cc reads.
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include "agent/checks/definition.h"
#include "agent/checks/definition_keys.h"
#include "base/duration_text.h"

namespace hearsay::agent {
namespace {

using CheckKind = CheckDefinition::Kind;

boost::json::array json_list(const std::vector<std::string>& texts) {
  boost::json::array list;
  for (const std::string& text : texts) list.emplace_back(text);
  return list;
}

}  // namespace

boost::json::object definition_view(const CheckDefinition& check) {
  const CheckDefinition usual;
  boost::json::object view;
  const auto put = [&](const char* key, const auto& value, const auto& otherwise) {
    if (value != otherwise) view[key] = value;
  };
  const auto put_duration = [&](const char* key, Duration value) {
    if (value != Duration::zero()) view[key] = base::duration_text(value);
  };
  put("id", check.id, usual.id);
  put("name", check.name, usual.name);
  put("notes", check.notes, usual.notes);
  if (check.kind == CheckKind::none) {
    view["unusable"] = true;
    return view;
  }
  put_duration("ttl", check.ttl);
  for (const auto& [kind, key] : kTargetKeys) {
    if (check.kind == kind && kind != CheckKind::command) view[key] = check.target;
  }
  put("alias_node", check.member, usual.member);
  if (check.kind == CheckKind::member_alias) put("alias_service", check.target, usual.target);
  if (check.kind == CheckKind::command) view["run"] = json_list(check.run);
  if (check.kind != CheckKind::ttl && !check.is_alias()) {
    put_duration("interval", check.interval);
    put_duration("timeout", check.timeout);
  }
  put("method", check.method, usual.method);
  if (!check.header.empty()) {
    boost::json::object header;
    for (const auto& [name, text] : check.header) {
      if (header[name].is_null()) header[name] = boost::json::array();
      header[name].get_array().emplace_back(text);
    }
    view["header"] = std::move(header);
  }
  put("body", check.body, usual.body);
  put("disable_redirects", !check.follow_redirects, false);
  put("grpc_use_tls", check.kind == CheckKind::grpc && check.tls, false);
  if (check.kind == CheckKind::tcp) put("tcp_use_tls", check.tls, false);
  if (check.kind == CheckKind::h2ping) put("h2ping_use_tls", check.tls, true);
  put("tls_skip_verify", !check.tls_verify, false);
  put("tls_server_name", check.tls_server_name, usual.tls_server_name);
  put("success_before_passing", check.success_before_passing, 0u);
  put("failures_before_warning", check.failures_before_warning, 0u);
  put("failures_before_critical", check.failures_before_critical, 0u);
  if (check.initial) view["status"] = name_of(*check.initial);
  put_duration("deregister_critical_service_after", check.deregister_after);
  return view;
}

boost::json::object definition_view(const ServiceDefinition& service) {
  const ServiceInstance& instance = service.instance;
  boost::json::object view{{"name", instance.service}};
  if (!instance.id.empty() && instance.id != instance.service) view["id"] = instance.id;
  if (!instance.address.empty()) view["address"] = instance.address;
  if (instance.port != 0) view["port"] = instance.port;
  if (!instance.tags.empty()) view["tags"] = json_list(instance.tags);
  if (!instance.meta.empty()) {
    boost::json::object meta;
    for (const auto& [key, text] : instance.meta) meta[key] = text;
    view["meta"] = std::move(meta);
  }
  if (instance.weight != 1 || instance.weight_warning != 1)
    view["weights"] = boost::json::object{{"passing", instance.weight}, {"warning", instance.weight_warning}};
  if (!instance.tagged_addresses.empty()) {
    boost::json::object places;
    for (const auto& [tag, place] : instance.tagged_addresses)
      places[tag] = boost::json::object{{"address", place.address}, {"port", place.port}};
    view["tagged_addresses"] = std::move(places);
  }
  if (instance.enable_tag_override) view["enable_tag_override"] = true;
  if (service.maintenance) view["maintenance"] = *service.maintenance;
  if (service.maintenance == "") view["maintenance"] = true;
  if (!service.checks.empty()) {
    boost::json::array checks;
    for (const CheckDefinition& check : service.checks) checks.push_back(definition_view(check));
    view["checks"] = std::move(checks);
  }
  return view;
}

}  // namespace hearsay::agent
