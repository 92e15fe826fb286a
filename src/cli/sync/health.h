// The health of the services that `--healthy` names, from the checks of this agent.
#pragma once

#include <string>
#include <vector>

#include "api/types/services.h"
#include "hearsay/time.h"

namespace hearsay::cli {

struct ServicesHealth {
  std::string unhealthy{};  // empty: all checks pass
  // How long ago the latest failing check began, or else the oldest passing one.
  Duration age{};
  std::string unchecked{};  // a service that has no check
  Duration pending{};       // while all pass: how long ago the oldest check began whose result is still open
};
ServicesHealth health_of_services(const std::vector<std::string>& services,
                                  const std::vector<api::LocalInstance>& instances);

// A warning for each of their checks that is too slow to notice a failure during the soak.
std::vector<std::string> warnings_on_slow_checks(const std::vector<std::string>& services,
                                                 const std::vector<api::LocalInstance>& instances, Duration soak);

}  // namespace hearsay::cli
