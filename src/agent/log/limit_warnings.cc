#include "agent/log/limit_warnings.h"

namespace hearsay::agent {
namespace {

constexpr std::uint64_t kWarnAtPercent = 80;
// Lower, so that a table which stays near the mark causes one warning.
constexpr std::uint64_t kCalmAtPercent = 70;

}  // namespace

std::vector<std::string> LimitWarnings::look_at(std::span<const LimitUse> limits) {
  std::vector<std::string> warnings;
  for (const LimitUse& limit : limits) {
    if (100 * limit.used < kCalmAtPercent * limit.most) warned_.erase(limit.name);
    if (100 * limit.used < kWarnAtPercent * limit.most || !warned_.insert(limit.name).second) continue;
    warnings.push_back("the limit " + std::string(limit.name) + " is near: " + std::to_string(limit.used) + " of " +
                       std::to_string(limit.most) + " are used; docs/autoscaling.md says what makes room");
  }
  return warnings;
}

}  // namespace hearsay::agent
