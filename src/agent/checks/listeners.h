// The listening sockets of this machine, and a watch on a few of them. The many instances of the catalogue have
// their own (port_watch.h).
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "hearsay/address.h"

namespace hearsay::agent {

struct PortRange {
  std::uint16_t first = 0;
  std::uint16_t last = UINT16_MAX;
  bool contains(std::uint16_t port) const { return first <= port && port <= last; }
};

// The sockets of this machine (of this network namespace) that listen for TCP connections on these ports. One at ::
// that accepts IPv4, too, is also listed as 0.0.0.0. None: the kernel does not say.
std::optional<std::vector<Address>> listening_sockets(PortRange ports = {});

// Belongs to the loop's thread.
class Listeners {
 public:
  // By service: the addresses and ports at one of which somebody must listen.
  using Places = std::map<std::string, std::vector<Address>>;
  // `changed` is called for a service when its listener is gone, or is there again; not for the first look.
  using Changed = std::function<void(const std::string& service, bool listens)>;
  Listeners(boost::asio::io_context& loop, Changed changed);
  ~Listeners();
  Listeners(const Listeners&) = delete;
  Listeners& operator=(const Listeners&) = delete;

  // Watches exactly these. Without any, it costs nothing. What is known of a service stays, unless its port
  // changes.
  void watch(Places places);
  // None: not watched, or not known yet.
  std::optional<bool> listens(const std::string& service) const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hearsay::agent
