// The threads that start programs and resolve names for all checks of one loop. So a thousand checks need no more
// threads than a few.
//
// It lives in the loop itself, as Asio's own services do, and ends with it.
#pragma once

#include <boost/asio/execution_context.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <optional>

#include "runtime/net/resolver.h"

namespace hearsay::agent {

class ProbeTools final : public boost::asio::execution_context::service {
 public:
  static inline boost::asio::execution_context::id id;
  explicit ProbeTools(boost::asio::io_context& loop) : service(loop) {
    starter_.emplace(kStarterThreads);
    resolver_.emplace(loop, true, true, counters_);
  }
  static ProbeTools& of(boost::asio::io_context& loop) { return boost::asio::use_service<ProbeTools>(loop); }

  boost::asio::thread_pool& starter() { return *starter_; }
  net::Resolver& resolver() { return *resolver_; }

 private:
  // One more than needed, so that a program on a lost disk does not hold up the others.
  static constexpr std::size_t kStarterThreads = 2;

  void shutdown() override {
    starter_.reset();
    resolver_.reset();
  }

  std::optional<boost::asio::thread_pool> starter_;
  SocketCounters counters_;
  std::optional<net::Resolver> resolver_;
};

}  // namespace hearsay::agent
