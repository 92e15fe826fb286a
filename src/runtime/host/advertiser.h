// Chooses the addresses that a host binds and advertises, and keeps the advertised one up to date.
//
// The sockets stay bound as they were at the start. But a machine's addresses change (DHCP, a VPN), and so does the
// address of an advertised host name, so both are checked regularly. A configured IP address is never replaced.
// runtime/host/own_address decides which of several addresses is the best.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "runtime/host/lifetime.h"
#include "runtime/host/own_address.h"
#include "runtime/net/pool.h"

namespace hearsay::host {

// After open(), it belongs to the loop's thread, except for advertised().
class Advertiser {
 public:
  struct Handlers {
    std::function<std::shared_ptr<const std::vector<Member>>()> members;
    std::function<void()> changed;  // advertised() or also_at()
  };

  Advertiser(boost::asio::io_context& loop, const Lifetime& lifetime, net::Pool& pool)
      : lifetime_(lifetime), pool_(pool), machine_timer_(loop), host_timer_(loop) {}

  // Binds the sockets of the pool, and chooses the first address to advertise.
  std::optional<Error> open(const HostOptions& options);
  void log_addresses() const;
  // Follows changes until close(). Prefers an address that reaches `seeds`. REQUIRES: `node` outlives this object.
  void watch(const net::PooledNode& node, std::vector<std::string> seeds, Handlers handlers);
  void close();

  Address advertised() const {
    const std::lock_guard lock(mutex_);
    return advertised_;
  }
  // The addresses of this machine at which the node answers, besides the advertised one.
  const std::vector<Address>& also_at() const { return also_at_; }

 private:
  void watch_machine();
  void check_machine();
  bool may_move() const;
  // The address to advertise after this check, which is usually the present one.
  Address choose_next();
  void warn_of_lost_address() const;
  void watch_host();
  void on_host_resolved(const Resolved& resolved);
  void advertise(const Address& next);

  std::vector<Address> own_addresses(const std::vector<Address>& machine) const;
  // Which of this machine's addresses may be advertised, and which of them reach peers.
  LocalAddresses local_addresses() const;
  // The addresses of the first few seeds.
  std::vector<Address> some_peers() const;

  const Lifetime& lifetime_;
  net::Pool& pool_;
  const net::PooledNode* node_ = nullptr;  // null: before watch()
  Handlers handlers_;
  boost::asio::steady_timer machine_timer_;
  boost::asio::steady_timer host_timer_;
  Address wanted_;         // the configured address to advertise; invalid: choose one
  std::string interface_;  // whose address is advertised; empty: any interface
  std::string host_;       // the host name whose address is advertised; empty: none
  std::vector<Address> also_at_;
  unsigned missed_looks_ = 0;  // checks since the advertised address was last on this machine
  BetterAddress better_;
  std::vector<std::string> seeds_;
  mutable std::mutex mutex_;  // guards advertised_, which only the loop's thread writes
  Address advertised_;
};

}  // namespace hearsay::host
