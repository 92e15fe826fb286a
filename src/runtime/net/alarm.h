// Wakes a loop at a time of the core's steady clock.
//
// Asio's timers use a clock that stops while the machine is suspended. This one is a timerfd on CLOCK_BOOTTIME,
// which goes on. So if a deadline passes during the suspension, the loop wakes as soon as the machine does.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <memory>

#include "hearsay/time.h"
#include "runtime/net/socket.h"

namespace hearsay::net {

namespace asio = boost::asio;

// Belongs to the thread of its loop. Lives until its last handler has run. After close() it makes no calls.
class Alarm : public std::enable_shared_from_this<Alarm> {
 public:
  // Throws boost::system::system_error if the system has no descriptor left.
  Alarm(asio::io_context& loop, std::function<void()> ring);
  void start();
  // Calls `ring` once, at this time, or at once if it has passed. Replaces the time set before; kNever: none. If
  // that one has just come, `ring` is called early, so it must look at the clock.
  void set(Time at);
  void close();

 private:
  void wait();

  asio::posix::stream_descriptor timer_;
  std::function<void()> ring_;
  Time set_to_ = kNever;
  bool has_rung_ = false;  // the descriptor stays readable until the timer is set again
  bool closed_ = false;
};

}  // namespace hearsay::net
