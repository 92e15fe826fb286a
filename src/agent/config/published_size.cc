#include "agent/config/published_size.h"

#include "agent/checks/saved_services.h"

namespace hearsay::agent {

ServiceInstance least_published(const ServiceDefinition& service) {
  ServiceInstance published = service.instance;
  for (const CheckDefinition& check : service.checks) {
    const std::string name = check.name.empty() ? "Service '" + published.service + "' check" : check.name;
    published.checks.push_back({check.id, name, name_of(check.kind), Health::critical, check.notes});
  }
  return published;
}

bool drop_notes(ServiceDefinition& service) {
  bool had_any = false;
  for (CheckDefinition& check : service.checks) {
    if (is_placeholder(check) || check.notes.empty()) continue;
    check.notes.clear();
    had_any = true;
  }
  return had_any;
}

}  // namespace hearsay::agent
