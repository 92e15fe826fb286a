// Tells systemd that the agent is ready, that its loop still runs, and that it ends. The protocol is that of
// sd_notify(3): lines in datagrams to a Unix socket.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/datagram_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <string>
#include <string_view>

#include "agent/agent.h"
#include "agent/log/log.h"

namespace hearsay::agent {

struct SystemdContact {
  std::string socket;                    // a path, or "@" and an abstract name; empty: nobody listens
  std::chrono::microseconds watchdog{};  // systemd ends a process that is silent for so long; 0: never
};

// Also removes these variables from the environment, so that handlers and checks do not speak for the agent. Call
// it while the process has one thread.
SystemdContact take_systemd_contact();

// Belongs to the loop's thread. Never blocks.
class Systemd {
 public:
  // An agent that is not in its cluster after this time counts as started all the same. Otherwise systemd would end
  // the first agent of a cluster again and again, and hold back all units that are ordered after it.
  static constexpr std::chrono::seconds kJoinPatience{30};

  Systemd(boost::asio::io_context& loop, Log& log, SystemdContact contact);

  // `agent` must live until stop().
  void start(Agent& agent);
  void stop();

 private:
  void ask_agent();
  void on_readiness(std::string_view why_not);
  bool send(const std::string& lines);

  Log& log_;
  const SystemdContact contact_;
  boost::asio::local::datagram_protocol::socket socket_;
  boost::asio::steady_timer timer_;
  Agent* agent_ = nullptr;  // null: not started, or stopped
  std::chrono::steady_clock::time_point started_;
  std::string told_;  // the last state that systemd has got
  bool is_up_ = false;
  bool has_warned_ = false;
};

}  // namespace hearsay::agent
