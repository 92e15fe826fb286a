#include "agent/config/services.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <set>

#include "agent/checks/definition.h"
#include "agent/checks/definition_keys.h"
#include "agent/config/published_size.h"
#include "agent/config/service_files.h"
#include "agent/member/datacenters.h"
#include "hearsay/state.h"
#include "http/json.h"
#include "services/catalogue/codec.h"
#include "settings/tables.h"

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

// Each comes as a JSON text (agent/config/file).
settings::Read read_services(const settings::Input& in, std::vector<ServiceDefinition>& services) {
  const auto* texts = std::get_if<std::vector<std::string>>(&in.given.value);
  if (texts == nullptr) return ValueError{"it is not a list of services", "write [[service]] tables in the file"};
  if (services.size() > kInstancesMax) return std::nullopt;  // the range check reports it
  for (const std::string& text : *texts) {
    const auto parsed = http::parse_json(text);
    if (!parsed || !parsed->is_object()) return ValueError{"it is not a table", "write [[service]] above it"};
    SkippedKeys skipped;
    auto service = read_service(parsed->get_object(), Source::file, &skipped);
    if (!service) return ValueError{service.error().cause, service.error().cure};
    const std::string& id = service->instance.id;
    if (std::ranges::any_of(services, [&](const auto& known) { return known.instance.id == id; })) {
      return ValueError{"there is another service with the id \"" + id + "\"",
                        "give each an id of its own: id = \"" + id + "-2\""};
    }
    for (const SkippedKey& key : skipped)
      in.warn("service " + toml_text(id) + ": " + toml_text(key.name) + " " + key.why);
    for (const std::string& doubt : doubts_about_service(parsed->get_object()))
      in.warn("service " + toml_text(id) + ": " + doubt);
    for (const CheckDefinition& check : service->checks) {
      if (check.run.size() == 1 && check.run.front().contains(' '))
        in.warn("service " + toml_text(id) + R"(: no shell splits "run"; write run = ["PROGRAM", "ARGUMENT"])");
    }
    services.push_back(*std::move(service));
  }
  return std::nullopt;
}

std::string show_services(const std::vector<ServiceDefinition>& services) {
  std::string out;
  for (const ServiceDefinition& service : services)
    out += (out.empty() ? "" : ", ") + toml_value(definition_view(service));
  return "[" + out + "]";
}

void load_service_files(Loaded& loaded) {
  AgentConfig& config = loaded.config;
  auto files = read_service_files(config.service_files, FilesFor::agent);
  if (!files) return loaded.refuse("service_files", files.error().cause, files.error().cure);
  loaded.warnings.insert(loaded.warnings.end(), files->warnings.begin(), files->warnings.end());
  for (const auto& [service, check] : files->checks_of_others)
    loaded.warnings.push_back(config.service_files + ": the check \"" + check.id + "\" names the service \"" +
                              service +
                              "\", which these files do not define; it runs only while that service is registered");
  if (files->services.empty() && files->member_checks.empty() && files->checks_of_others.empty())
    loaded.warnings.push_back("no *.json or *.hcl in " + config.service_files + " defines a service");
  std::set<std::string_view> configured;
  for (const ServiceDefinition& service : config.services) configured.insert(service.instance.id);
  for (const ServiceDefinition& service : files->services) {
    if (configured.contains(service.instance.id))
      return loaded.refuse("service_files", "a [[service]] has the id \"" + service.instance.id + "\", too",
                           "keep one of them");
  }
  config.services_of_files = std::move(files->services);
  config.checks_of_files = std::move(files->checks_of_others);
  for (CheckDefinition& check : files->member_checks) config.checks_of_files.emplace_back("", std::move(check));
}

std::size_t published_bytes(const std::vector<ServiceDefinition>& services) {
  std::size_t bytes = 0;
  for (const ServiceDefinition& service : services) {
    if (fault_of(service.instance)) continue;
    ServiceInstance published = least_published(service);
    if (fault_of(published)) published.checks.clear();
    bytes += catalogue::encode_facts(published).size() + catalogue::encode_health(published).size();
  }
  return bytes;
}

// A reload does not wait until the services are published, so it must warn before.
void check_published_sizes(Loaded& loaded) {
  std::vector<ServiceDefinition> services = all_services(loaded.config);
  for (const ServiceDefinition& service : services) {
    const std::string subject = "the service \"" + service.instance.id + "\"";
    if (const auto error = fault_of(service.instance)) {
      loaded.warnings.push_back(subject + " is always critical: " + describe(*error));
    } else if (const auto excess = fault_of(least_published(service))) {
      loaded.warnings.push_back(
          subject +
          " is published with its health, but without the notes of its checks, or else without their list: " +
          excess->cause);
    }
  }
  const std::size_t bytes = published_bytes(services);
  const std::size_t most = loaded.config.node.state.node_bytes_max;
  if (bytes <= most) return;
  std::ranges::for_each(services, drop_notes);
  const char* effect =
      published_bytes(services) > most ? "some will not be found" : "the notes of their checks are left out";
  loaded.warnings.push_back("the services take over " + std::to_string(bytes) + " bytes, and only " +
                            std::to_string(most) + " are published, so " + effect +
                            "; raise state.node_bytes_max on all members");
}

void check_dns_names(Loaded& loaded) {
  const DnsOptions options = dns_options(loaded.config);
  if (const auto error = validate_dns_domain(options.domain))
    return loaded.refuse("dns_domain", error->cause, error->cure);
  if (const auto error = validate_dns_datacenter(options.datacenter))
    loaded.refuse("state.keys", error->cause, error->cure);
}

}  // namespace

std::vector<ServiceDefinition> all_services(const AgentConfig& config) {
  std::vector<ServiceDefinition> all = config.services;
  all.insert(all.end(), config.services_of_files.begin(), config.services_of_files.end());
  return all;
}

settings::Field service_tables(std::vector<ServiceDefinition>& place) {
  return settings::field<read_services, show_services>(
      place, {settings::Kind::tables, "", {0, kInstancesMax}, nullptr, settings::keys_of<ServiceForm>});
}

void check_services(Loaded& loaded) {
  const AgentConfig& config = loaded.config;
  if (!config.service_files.empty()) load_service_files(loaded);
  if (config.dns) check_dns_names(loaded);
  check_published_sizes(loaded);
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

}  // namespace hearsay::agent
