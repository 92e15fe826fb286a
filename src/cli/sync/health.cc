#include "cli/sync/health.h"

#include <algorithm>
#include <set>

#include "hearsay/catalogue.h"

namespace hearsay::cli {
namespace {

constexpr std::size_t kCheckOutputShown = 200;

Duration duration_of(std::optional<std::int64_t> ms) {
  return std::chrono::milliseconds(std::clamp<std::int64_t>(ms.value_or(0), 0, UINT32_MAX));
}

// Adds the checks of an instance, and in place of an alias those that it follows. Maintenance does not count.
void collect_checks(const api::LocalInstance& instance, const std::vector<api::LocalInstance>& instances,
                    std::set<std::string>& visited, std::vector<const api::LocalCheck*>& checks) {
  if (!visited.insert(instance.id).second) return;
  for (const api::LocalCheck& check : instance.checks) {
    const auto target = check.alias_of.empty()
                            ? instances.end()
                            : std::ranges::find(instances, check.alias_of, &api::LocalInstance::id);
    const std::size_t before = checks.size();
    if (target != instances.end()) collect_checks(*target, instances, visited, checks);
    if (checks.size() == before && check.kind != "maintenance") checks.push_back(&check);
  }
}

}  // namespace

ServicesHealth health_of_services(const std::vector<std::string>& services,
                                  const std::vector<api::LocalInstance>& instances) {
  ServicesHealth health;
  for (const std::string& service : services) {
    std::set<std::string> visited;
    std::vector<const api::LocalCheck*> checks;
    for (const api::LocalInstance& instance : instances) {
      if (service_key(instance.service) == service_key(service))
        collect_checks(instance, instances, visited, checks);
    }
    if (checks.empty()) return {.unhealthy = service + " is not registered with a check", .unchecked = service};
    for (const api::LocalCheck* check : checks) {
      const Duration age = duration_of(check->age_ms);
      if (check->health == "passing") {
        if (!health.unhealthy.empty()) continue;
        health.age = std::max(health.age, age);
        health.pending = std::max(health.pending, duration_of(check->pending_ms));
      } else if (health.unhealthy.empty() || age < health.age) {
        const std::string output = check->output.substr(0, std::min(check->output.find('\n'), kCheckOutputShown));
        health = {service + " is " + check->health + " (" + output + ")", age};
      }
    }
  }
  return health;
}

}  // namespace hearsay::cli
