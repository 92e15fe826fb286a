#include "agent/service_settings.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "agent/checks/definition.h"
#include "agent/checks/machine.h"
#include "agent/datacenters.h"
#include "base/listed.h"
#include "hearsay/state.h"
#include "http/json.h"

namespace hearsay::agent {
namespace {

// As an inline table. TOML writes texts, numbers and lists as JSON does.
std::string toml_value(const boost::json::value& value) {
  std::string out;
  if (const auto* object = value.if_object()) {
    for (const auto& entry : *object)
      out += (out.empty() ? " " : ", ") + toml_text(std::string(entry.key())) + " = " + toml_value(entry.value());
    return "{" + out + (out.empty() ? "}" : " }");
  }
  if (const auto* list = value.if_array()) {
    for (const auto& entry : *list) out += (out.empty() ? "" : ", ") + toml_value(entry);
    return "[" + out + "]";
  }
  if (const auto* text = value.if_string()) return toml_text({text->data(), text->size()});
  return boost::json::serialize(value);
}

}  // namespace

Read read_services(AgentConfig& config, const Given& given) {
  const auto* texts = std::get_if<std::vector<std::string>>(&given.value);
  if (texts == nullptr) return Complaint{"it is not a list of services", "write [[service]] tables in the file"};
  std::vector<ServiceDefinition>& services = config.services;  // after those of earlier files
  if (services.size() > kInstancesMax) return std::nullopt;    // it has been complained about
  for (const std::string& text : *texts) {
    const auto parsed = http::parse_json(text);
    if (!parsed || !parsed->is_object()) return Complaint{"it is not a table", "write [[service]] above it"};
    auto service = read_service(parsed->get_object(), Source::file);
    if (!service) return Complaint{service.error().cause, service.error().cure};
    const std::string& id = service->instance.id;
    if (std::ranges::any_of(services, [&](const auto& one) { return one.instance.id == id; })) {
      return Complaint{"there is another service with the id \"" + id + "\"",
                       "give each an id of its own: id = \"" + id + "-2\""};
    }
    services.push_back(*std::move(service));
    if (services.size() > kInstancesMax)
      return Complaint{"there are too many services", "an agent has at most " + std::to_string(kInstancesMax)};
  }
  return std::nullopt;
}

Setting critical_machine_checks_setting() {
  Setting setting = list(
      "critical_machine_checks", "a list of machine checks, such as [\"disk\", \"memory\"]",
      [](auto& c) -> auto& { return c.critical_machine_checks; });
  setting.read = [read_list = setting.read](AgentConfig& config, const Given& given) -> Read {
    AgentConfig added;
    if (auto complaint = read_list(added, given)) return complaint;
    const std::vector<std::string_view> known(std::begin(kMachineCheckNames), std::end(kMachineCheckNames));
    for (const std::string& name : added.critical_machine_checks) {
      if (std::ranges::count(known, name) == 0)
        return Complaint{"there is no machine check \"" + printable(name) + "\"",
                         "the checks are " + base::in_words(known)};
    }
    return read_list(config, given);
  };
  return setting;
}

void warn_about_services(Loaded& loaded) {
  const AgentConfig& config = loaded.config;
  for (const ServiceDefinition& service : config.services) {
    if (const auto error = fault_of(service.instance))
      loaded.warnings.push_back("the service \"" + service.instance.id +
                                "\" cannot be registered: " + describe(*error));
  }
  if (config.data_dir.empty() && std::ranges::count(config.critical_machine_checks, "disk") != 0)
    loaded.warnings.emplace_back(
        "critical_machine_checks has \"disk\", but only the disk of data_dir is checked; set data_dir");
}

std::string datacenter_of(const AgentConfig& config) {
  const auto dc = config.state_keys.find(state_keys::kDc);
  if (dc != config.state_keys.end() && !dc->second.empty()) return dc->second;
  return config.node.zone.empty() ? std::string(kDefaultDatacenter) : config.node.zone;
}

DnsOptions dns_options(const AgentConfig& config) {
  // A zone may have a name that is no DNS label.
  const auto dc = config.state_keys.find(state_keys::kDc);
  return {*config.dns,
          config.dns_domain,
          dc == config.state_keys.end() ? std::string(kDefaultDatacenter) : dc->second,
          config.dns_ttl,
          config.dns_negative_ttl,
          config.dns_only_passing,
          {}};
}

std::string show_services(const AgentConfig& config) {
  std::string out;
  for (const ServiceDefinition& service : config.services)
    out += (out.empty() ? "" : ", ") + toml_value(definition_view(service));
  return "[" + out + "]";
}

}  // namespace hearsay::agent
