// Decides whether an instance is on this machine, and whether a process listens for it. Pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/address.h"

namespace hearsay::agent {

struct Listening {
  bool is_local = false;   // the address of the instance belongs to this machine
  bool listens = false;    // it is local, and has a listener
  bool at_member = false;  // as ServiceInstance::listens
  bool operator==(const Listening&) const = default;
};

// What is known about this machine.
struct MachineNetwork {
  Address member{};  // its advertised address
  std::string host_name{};
  std::vector<Address> interfaces{};
  std::vector<Address> sockets{};                       // that listen; sorted
  std::map<std::string, std::vector<Address>> names{};  // host names that have been looked up
};

// Whether this address of an instance is a host name that must be looked up.
bool needs_lookup(std::string_view address);
// None: the address of the member, or that of the host name, is not known yet.
std::optional<Listening> judge_listening(const std::string& address, std::uint16_t port,
                                         const MachineNetwork& network);

}  // namespace hearsay::agent
