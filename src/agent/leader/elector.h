// Asks etcd regularly who leads, on its own thread, and tells the node. If this agent takes part in the election,
// it keeps a candidate in etcd.
//
// An answer of etcd is valid for the lease at most, counted from before the request. Then the node's own clock ends
// the leadership (hearsay/leader.h: TakeLead::lasts). So a leader that cannot reach etcd stops before another one
// can win. A leader that was paused declares nothing until etcd has answered again.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <memory>
#include <string>

#include "agent/leader/election.h"
#include "agent/leader/etcd.h"
#include "agent/log/log.h"
#include "agent/member/cluster.h"
#include "runtime/net/clock.h"

namespace hearsay::agent {

class Elector : public std::enable_shared_from_this<Elector> {
 public:
  // `here` returns this node's address. All arguments passed by reference must outlive this object. REQUIRES: a
  // shared pointer owns it, and the addresses of etcd are valid (read_elections).
  Elector(boost::asio::io_context& loop, Cluster& cluster, Log& log, std::function<Address()> here,
          Election election);
  // Waits until the running request to etcd is over.
  ~Elector();

  const Election& election() const { return election_; }
  // Asks now, and then regularly.
  void turn();
  // Ends the leadership here and in etcd, so that the next leader need not wait until the lease expires. Then calls
  // `done` on the loop.
  void stop(std::function<void()> done);

 private:
  struct Winner {
    std::uint64_t epoch = 0;
    std::string address;
    Time asked{};
    Duration lasts{};
  };
  using Answer = Result<std::optional<Winner>>;

  // These run on the thread. `address` is this node's.
  Answer ask(const std::string& address);
  Answer campaign(Time asked, const std::string& address);
  Answer ask_patroni(Time asked);
  Answer find_patroni();

  // These run on the loop.
  std::string address() const;
  void on_answer(const Answer& answer);
  void step_down();
  // Requests a new epoch. Call if the members refuse the one that etcd gave us, because it is over or belongs to
  // another program.
  void stand_anew(std::uint64_t epoch);
  void log_error(const Error* error);

  boost::asio::io_context& loop_;
  Cluster& cluster_;
  Log& log_;
  std::function<Address()> here_;
  const Election election_;

  std::uint64_t said_ = 0;  // the epoch that we have declared; 0: none
  std::string error_;       // the last one that was logged
  bool stopping_ = false;
  boost::asio::steady_timer next_;

  // Only the thread uses these.
  Etcd etcd_;
  net::SystemClock clock_;
  Etcd::Lease lease_;
  boost::asio::thread_pool thread_{1};
};

// All elections of an agent that are held in etcd.
class Elections {
 public:
  using Make = std::function<std::shared_ptr<Elector>(const Election&)>;
  explicit Elections(Make make) : make_(std::move(make)) {}
  // Elections that have not changed continue.
  void configure(const std::vector<Election>& elections);
  void stop(const std::function<void()>& done);

 private:
  Make make_;
  std::vector<std::shared_ptr<Elector>> electors_;
};

}  // namespace hearsay::agent
