// Waits on a machine that is still booting. The address, interface or host name that an agent listens on or
// advertises may appear later than the agent, because DHCP, a VPN or the name server is slow. If the agent ended
// instead, systemd would restart it a few times within a second, and then give up.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "agent/config/config.h"

namespace hearsay::agent {

// What is missing, as a text for people, if nothing else is wrong, and it may still appear. Empty: the agent can
// start, or has errors to report.
std::string awaited(const Loaded& loaded);

// What to do with a configuration that was read again during the wait.
enum class ReadAgain : std::uint8_t {
  counts,   // use it instead of the previous one
  waits,    // its file is being written, so use the previous one until that is done
  is_lost,  // it came from a pipe, so the previous one is the only one
};
ReadAgain read_again(const Loaded& before, const Loaded& now);

// Reads the configuration again once a second, until nothing is missing. Logs what it waits for. Meanwhile SIGINT
// and SIGTERM end the process with status 0, and SIGHUP does nothing.
Loaded wait_until_booted(Loaded loaded, const std::function<Loaded()>& load);

}  // namespace hearsay::agent
