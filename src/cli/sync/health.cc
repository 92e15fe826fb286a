#include "cli/sync/health.h"

#include <algorithm>
#include <set>

#include "base/duration_text.h"
#include "base/utf8.h"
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

std::vector<const api::LocalCheck*> checks_of(const std::string& service,
                                              const std::vector<api::LocalInstance>& instances) {
  std::set<std::string> visited;
  std::vector<const api::LocalCheck*> checks;
  for (const api::LocalInstance& instance : instances) {
    if (service_key(instance.service) == service_key(service)) collect_checks(instance, instances, visited, checks);
  }
  return checks;
}

}  // namespace

ServicesHealth health_of_services(const std::vector<std::string>& services,
                                  const std::vector<api::LocalInstance>& instances) {
  ServicesHealth health;
  for (const std::string& service : services) {
    const auto checks = checks_of(service, instances);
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

std::vector<std::string> warnings_on_slow_checks(const std::vector<std::string>& services,
                                                 const std::vector<api::LocalInstance>& instances, Duration soak) {
  std::vector<std::string> warnings;
  if (soak == Duration{}) return warnings;  // only the first result is wanted
  for (const std::string& service : services) {
    for (const api::LocalCheck* check : checks_of(service, instances)) {
      const Duration period = duration_of(check->period_ms);
      if (period < soak) continue;
      warnings.push_back("the check " + base::in_quotes(check->id) +
                         (check->kind == "ttl" ? " has a TTL of " : " runs every ") + base::duration_text(period) +
                         ", so a version can pass --soak " + base::duration_text(soak) +
                         " although it fails after the first result; make the soak several times as long");
    }
  }
  return warnings;
}

}  // namespace hearsay::cli
