// What all probes of one loop share: the resolver, the threads that start programs, and the certificates that this
// system trusts. So a thousand checks need no more threads than a few.
//
// It lives in the loop itself, as Asio's own services do, and ends with it. Nobody waits for a name server then.
#pragma once

#include <boost/asio/execution_context.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "hearsay/socket_counters.h"
#include "runtime/net/resolver.h"

namespace boost::asio::ssl {
class context;
}

namespace hearsay::agent {

class ProbeTools final : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;
  explicit ProbeTools(boost::asio::io_context& loop);
  static ProbeTools& of(boost::asio::io_context& loop);

  net::Resolver& resolver() { return *resolver_; }
  boost::asio::thread_pool& starter();

  // For TLS. Null: OpenSSL does not work here.
  using Trust = std::shared_ptr<boost::asio::ssl::context>;
  // Calls `done` at once or later. The system's certificates are read in a thread, because that takes long, and
  // again after an hour.
  void with_trust(std::function<void(Trust)> done);

 private:
  void shutdown() override;

  boost::asio::io_context& loop_;
  SocketCounters counters_;
  std::optional<net::Resolver> resolver_;
  std::optional<boost::asio::thread_pool> starter_;  // made at first use
  Trust trust_;
  std::chrono::steady_clock::time_point trust_until_{};
  std::vector<std::function<void(Trust)>> waiting_;
};

}  // namespace hearsay::agent
