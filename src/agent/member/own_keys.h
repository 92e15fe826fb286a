// Values that an agent publishes automatically, under keys with a common meaning (state_keys). If the configuration
// sets the same key, that takes precedence.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "hearsay/address.h"
#include "hearsay/member.h"
#include "hearsay/time.h"

namespace hearsay::agent {

// release=VERSION, and addresses=http=IP:PORT,https=IP:PORT with those that others can reach. No status: that is
// for others to judge.
Tags automatic_keys(std::string_view version, const std::optional<Address>& http,
                    const std::optional<Address>& https, const Address& advertised);

// How often the load is checked.
inline constexpr Duration kLoadInterval = std::chrono::seconds(15);
// The machine's load average over one minute, per processor; none: the system does not say.
std::optional<double> machine_load();
// Whether the load has changed enough to publish it again: by a fifth, and by at least a tenth of a processor.
bool has_moved(double told, double now);

}  // namespace hearsay::agent
