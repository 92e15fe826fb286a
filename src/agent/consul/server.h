// Consul's HTTP API for discovery, so that Prometheus, Traefik, Spring, consul-template and others find services
// without Consul's servers. Every agent answers from its own catalogue, also in a minority of the cluster.
//
// What needs consensus (sessions, locks, check-and-set) is refused with 501, and a sentence that says what to use.
// Changes need the rights of the agent's own user, or a token (docs/decisions/0033).
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/access/access.h"
#include "agent/member/cluster.h"
#include "agent/member/completeness.h"
#include "hearsay/address.h"
#include "hearsay/result.h"
#include "hearsay/service.h"
#include "http/server.h"

namespace hearsay::agent {
class LocalServices;
}

namespace hearsay::agent::consul {

struct Options {
  std::optional<Address> listen;  // Consul's is 127.0.0.1:8500; port 0: the system chooses one
  std::optional<Address> listen_tls;
  http::CertificateSource certificate;  // for listen_tls
  std::string member;                   // the name of this member
  std::vector<std::string> names;       // host names that clients may use, beside IP literals and localhost
  // Clients send its tokens as X-Consul-Token, "Authorization: Bearer" or ?token=.
  Access access;
  std::size_t waiting_max = 10'000;                       // reads that wait for a change; each has a connection
  std::size_t answer_bytes_max = std::size_t{256} << 20;  // of all answers that are being written or kept
  std::function<void()> on_left;                          // after the answer to agent/leave: the agent should end
  // Unless it is whole, reads get 503, so that clients keep what they know. Null: it is whole.
  FindCompleteness completeness{};
  std::function<void(const std::string&)> warn{};
};

struct ConsulFigures {
  static constexpr std::string_view kKind = "consul";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint64_t requests = 0;
  std::uint64_t waiting = 0;      // reads that wait for a change now
  std::uint64_t woken = 0;        // ... that a change has ended
  std::uint64_t denied = 0;       // no right to do that
  std::uint64_t unsupported = 0;  // for parts of the API that hearsay does not have
};

// Belongs to the loop's thread.
class Server {
 public:
  // All references must outlive the server. Errors: io (the address; if another Consul agent has
  // the port, the cause says so).
  static Result<std::unique_ptr<Server>> start(boost::asio::io_context& loop, Cluster& cluster,
                                               LocalServices& services, Options options);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  Address bound() const;
  Address bound_tls() const;
  // Ends the waiting reads that are no longer allowed.
  void set_access(Access access);
  // Wakes the reads that wait for such a change.
  void on_notice(const Notice& notice);
  // Answers waiting reads. Other requests may finish within `grace`. Then calls `done` once.
  void stop(std::chrono::milliseconds grace, std::function<void()> done);
  ServiceReport figures() const;

  struct Impl;

 private:
  explicit Server(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace hearsay::agent::consul
