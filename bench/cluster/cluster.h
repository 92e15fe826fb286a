// A cluster under measurement: real nodes in one process, with the lan profile's defaults. They use real loopback
// sockets, or run under virtual time. Both run the same experiment, which shows whether the simulator predicts the
// behaviour of real sockets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "hearsay/command.h"
#include "hearsay/config.h"
#include "hearsay/node.h"
#include "hearsay/notice.h"
#include "hearsay/time.h"

namespace hearsay::bench {

using Index = std::size_t;

inline std::string name_of(Index index) { return "n" + std::to_string(index); }

enum class Trust : std::uint8_t { open, key, identities };

class Cluster {
 public:
  virtual ~Cluster() = default;
  // Adds the next node. Its seed is node 0, as in a program that joins for good. Throws NoValue, with cause and
  // cure, if there are no sockets for it.
  virtual void add(const std::string& invitation) = 0;
  // "IP:PORT" of a node.
  virtual std::string address(Index index) const = 0;
  virtual void command(Index index, const Command& command) = 0;
  // Ends a node as if its process had crashed, without a leave: its sockets are closed, and packets for them are
  // refused.
  virtual void kill(Index index) = 0;
  virtual NodeInfo info(Index index) const = 0;
  virtual Time now() = 0;
  // Runs the nodes until `end`, or until `done` returns true.
  virtual void run_until(Time end, const std::function<bool()>& done) = 0;

  std::function<void(Index, const Notice&)> on_notice;
};

// The lan profile with a name and a seed.
Config config_of(Index index, const std::string& seed_address);

// Distributes the nodes over this many threads, at least one.
std::unique_ptr<Cluster> make_loopback(std::uint64_t seed, unsigned threads, Trust trust, std::size_t nodes);
std::unique_ptr<Cluster> make_virtual(std::uint64_t seed);

}  // namespace hearsay::bench
