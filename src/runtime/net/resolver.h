// Resolves host names with the system's resolver, in its own threads.
//
// The system call blocks for half a minute if no name server answers, and cannot be cancelled. So the destructor
// does not wait for these threads, and their late answers are dropped. A few names are looked up at once, the
// others wait in a bounded queue.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>

#include "hearsay/node.h"
#include "hearsay/socket_counters.h"

namespace hearsay::net {

// Removes duplicates and sorts by bytes, IPv4 first, so that the same answers have the same order everywhere.
// Leaves out link-local IPv6 addresses without an interface, which cannot be dialled.
std::vector<Address> in_order(std::vector<Address> found);

struct SystemAnswer {
  Resolved resolved;
  bool is_temporary_error = false;  // no name server answered, so the name may exist
};
// Asks the system's resolver, and blocks.
SystemAnswer ask_system_resolver(const std::string& host, std::uint16_t port, bool v4, bool v6);

class Resolver {
 public:
  static constexpr std::size_t kThreadsMax = 4;
  static constexpr std::size_t kWaitingMax = 1024;
  // Looks up a name, and blocks. Called on the resolver's threads.
  using Lookup = std::function<Resolved(const std::string& host, std::uint16_t port, bool v4, bool v6)>;

  // Answers only with addresses of these families.
  Resolver(boost::asio::io_context& loop, bool v4, bool v6, SocketCounters& counters,
           Lookup lookup = system_lookup);
  ~Resolver();
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  // `done` is called once, later, on the loop, and never after this object was destroyed.
  void resolve(std::string host, std::uint16_t port, std::function<void(Resolved)> done);

  static Resolved system_lookup(const std::string& host, std::uint16_t port, bool v4, bool v6);

 private:
  struct Shared;
  SocketCounters& counters_;
  std::shared_ptr<Shared> shared_;
};

}  // namespace hearsay::net
