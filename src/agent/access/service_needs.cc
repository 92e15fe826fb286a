#include "agent/access/service_needs.h"

namespace hearsay::agent {

Needs needs_of_instance(const LocalServices& local, const std::string& id, Mode mode) {
  if (id.empty()) return {Need{mode, {Resource::agent}}};
  Needs needs;
  for (std::string& service : local.services_of(id))
    needs.push_back(need_for(mode, Resource::service, std::move(service)));
  if (needs.empty()) needs.push_back(need_for_some(mode, Resource::service));
  return needs;
}

Needs needs_of_check(const LocalServices& local, const std::string& id) {
  Needs needs;
  for (const std::string& owner : local.owners_of_check(id)) {
    for (const Need& need : needs_of_instance(local, owner)) needs.push_back(need);
  }
  return needs.empty() ? Needs{need_for_some(Mode::write, Resource::service)} : needs;
}

Needs needs_of_registration(const LocalServices& local, const Result<ServiceDefinition>& service) {
  if (!service) return {need_for_some(Mode::write, Resource::service)};
  const ServiceInstance& instance = service->instance;
  Needs needs = needs_of_instance(local, instance.id.empty() ? instance.service : instance.id);
  needs.insert(needs.begin(), need_for(Mode::write, Resource::service, instance.service));
  return needs;
}

}  // namespace hearsay::agent
