#include "agent/member/own_keys.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <thread>

#include "hearsay/state.h"

namespace hearsay::agent {

Tags automatic_keys(std::string_view version, const std::optional<Address>& http,
                    const std::optional<Address>& https, const Address& advertised) {
  Tags keys{{std::string(state_keys::kRelease), std::string(version)}};
  for (const auto& [scheme, bound] : {std::pair("http=", http), std::pair("https=", https)}) {
    if (!bound) continue;
    Address there = bound->is_unspecified() ? advertised : *bound;
    there.port = bound->port;
    // A loopback address is only useful if the whole cluster is on this machine.
    if (there.is_loopback() && !advertised.is_loopback()) continue;
    std::string& addresses = keys[std::string(state_keys::kAddresses)];
    addresses += (addresses.empty() ? "" : ",") + (scheme + to_string(there));
  }
  return keys;
}

std::optional<double> machine_load() {
  double minute = 0;
  if (::getloadavg(&minute, 1) != 1) return std::nullopt;
  return std::max(0.0, minute) / std::max(1u, std::thread::hardware_concurrency());
}

bool has_moved(double told, double now) { return std::abs(now - told) >= std::max(0.1, 0.2 * told); }

}  // namespace hearsay::agent
