// The sockets of multicast DNS on one interface, for IPv4 or IPv6.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>
#include <compare>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "agent/config/config.h"
#include "hearsay/bytes.h"
#include "hearsay/result.h"

namespace hearsay::agent {

struct MdnsPlace {
  std::string interface;
  unsigned index = 0;
  bool v6 = false;
  auto operator<=>(const MdnsPlace&) const = default;
};

// The interface that is named. Without one: that of the advertised address, and the one that the system chooses for
// multicast, which Serf uses. Only those that are up and have an address of the family.
std::set<MdnsPlace> mdns_places(const DiscoverConfig& config, const Address& advertised);

class MdnsLink : public std::enable_shared_from_this<MdnsLink> {
 public:
  // Gets each datagram, and returns the answer to its sender; empty: none.
  using Handler = std::function<Bytes(ByteView)>;

  // Errors: io.
  static Result<std::shared_ptr<MdnsLink>> open(boost::asio::io_context& loop, const MdnsPlace& place,
                                                Handler handler);
  // Sends to all on this link. Never blocks; a datagram may be lost.
  void ask(ByteView question);

 private:
  using Udp = boost::asio::ip::udp;
  MdnsLink(boost::asio::io_context& loop, Handler handler);
  void wait(Udp::socket& socket);
  void receive(Udp::socket& socket);

  Handler handler_;
  Udp::endpoint group_;
  Udp::socket listener_;  // bound to the group, so that only the local network can ask
  Udp::socket asker_;     // has its own port, because Serf answers there, and other programs share the group's
};

}  // namespace hearsay::agent
