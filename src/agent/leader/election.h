// A [[leader]] table of the configuration: what is led, and where the leader is elected.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/time.h"
#include "hearsay/voting.h"
#include "http/tls.h"

namespace hearsay::agent {

struct Election {
  // Take part in the election, or only tell the members whom etcd names: the winner of `etcdctl elect`, or
  // Patroni's leader.
  enum class Of : std::uint8_t { election, watch, patroni };
  // When this agent is a candidate in an election by voters.
  enum class Stand : std::uint8_t { always, never, while_listening };
  std::string name;
  std::vector<std::string> etcd;  // "https://10.0.0.1:2379"; the addresses of one etcd cluster
  Of of = Of::election;
  std::string key;      // where in etcd: "scheduler", "/service/main"
  std::string address;  // where the leader is reached; ":9000" or empty: at this node's IP address
  Duration lease = std::chrono::seconds(10);
  std::uint64_t first_epoch = 0;  // added to etcd's revisions; with voters, epochs begin above it
  http::TlsFiles tls{};           // for addresses that begin with https://
  std::string username{};         // in etcd; empty: no login
  std::string password_file{};
  VoterList voters{};  // no names: etcd elects
  Stand stand = Stand::always;

  bool has_voters() const { return !voters.names.empty(); }
  bool operator==(const Election&) const = default;
};
const char* name_of(Election::Of of);
const char* name_of(Election::Stand stand);

// What the others are told if this agent wins. `here` is its node's address.
std::string address_of(const Election& election, const Address& here);
// The sockets of this machine that would serve that address. Empty: it has no port.
std::vector<Address> listening_places(const Election& election, const Address& here);

}  // namespace hearsay::agent
