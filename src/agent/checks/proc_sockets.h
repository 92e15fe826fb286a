// Reads the listening sockets from /proc/net/tcp and /proc/net/tcp6, for kernels that refuse netlink.
#pragma once

#include <istream>
#include <vector>

#include "hearsay/address.h"

namespace hearsay::agent {

// Reads all lines: Linux lists listeners before connections, but gVisor does not.
std::vector<Address> read_proc_listeners(std::istream& from);

}  // namespace hearsay::agent
