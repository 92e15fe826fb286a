// The numbers in X-Consul-Index. Clients send back the last one, and wait until the present one differs.
//
// An index is a time in milliseconds x 1024, plus ten bits that name the agent. So it grows across restarts, stays
// below 2^53, and a client that comes from another agent is answered at once.
#pragma once

#include <cstdint>
#include <string_view>
#include <unordered_map>

#include "hearsay/time.h"

namespace hearsay::agent::consul {

class Indexes {
 public:
  // Of things that do not exist.
  static constexpr std::uint64_t kNone = 1;
  // How many things without a version are remembered. More than clients can wait for.
  static constexpr std::size_t kThingsMax = 16384;

  // `agent`: the name of this member.
  explicit Indexes(std::string_view agent);

  // Of something with a version of its own (ServiceView::version). 0: it does not exist.
  std::uint64_t of_version(std::uint64_t version) const { return version == 0 ? kNone : version * 1024 + agent_; }
  // Of anything else: it gets a new index whenever its hash differs from the last one.
  std::uint64_t of_hash(std::string_view thing, std::uint64_t hash, WallTime now);

 private:
  struct Seen {
    std::uint64_t hash = 0;
    std::uint64_t version = 0;
  };
  const std::uint64_t agent_;
  std::uint64_t last_ = 0;
  std::unordered_map<std::uint64_t, Seen> seen_;  // by the hash of the thing, because clients name it
};

}  // namespace hearsay::agent::consul
