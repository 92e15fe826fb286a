#include "agent/member/mdns_link.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <cerrno>
#include <utility>

#include "dns/multicast.h"
#include "runtime/net/interfaces.h"
#include "runtime/net/socket.h"

namespace hearsay::agent {
namespace {

Address mdns_group(const MdnsPlace& place) {
  Address group = parse_address(place.v6 ? "ff02::fb" : "224.0.0.251", dns::kMulticastPort).value();
  if (place.v6) group.scope = place.index;
  return group;
}

template <class Value>
bool set_mdns_option(const net::Fd& fd, int level, int name, const Value& value) {
  return ::setsockopt(fd.get(), level, name, &value, sizeof value) == 0;
}

net::Fd open_mdns_socket(const MdnsPlace& place) {
  return net::Fd(::socket(place.v6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

// False: errno has the reason.
bool join_mdns_group(const net::Fd& fd, const MdnsPlace& place) {
  group_req request{};
  request.gr_interface = place.index;
  const auto bytes = mdns_group(place).to_system(request.gr_group);
  // Otherwise the socket would also get what other sockets have asked for on other interfaces.
  if (!place.v6 && !set_mdns_option(fd, IPPROTO_IP, IP_MULTICAST_ALL, 0)) return false;
  return set_mdns_option(fd, SOL_SOCKET, SO_REUSEADDR, 1) &&
         ::bind(fd.get(), reinterpret_cast<const sockaddr*>(&request.gr_group), bytes) == 0 &&
         set_mdns_option(fd, place.v6 ? IPPROTO_IPV6 : IPPROTO_IP, MCAST_JOIN_GROUP, request);
}

bool send_through(const net::Fd& fd, const MdnsPlace& place) {
  const auto index = static_cast<int>(place.index);
  if (place.v6) return set_mdns_option(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, index);
  ip_mreqn request{};
  request.imr_ifindex = index;
  return set_mdns_option(fd, IPPROTO_IP, IP_MULTICAST_IF, request);
}

}  // namespace

std::set<MdnsPlace> mdns_places(const DiscoverConfig& config, const Address& advertised) {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(first, ::freeifaddrs);
  const Address chosen_by_system = net::source_towards(mdns_group({}));
  std::set<MdnsPlace> places;
  std::set<std::string> wanted{config.interface};
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr || (entry->ifa_flags & IFF_UP) == 0) continue;
    const bool v6 = entry->ifa_addr->sa_family == AF_INET6;
    const Address address = Address::from_system(entry->ifa_addr, v6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in));
    if (!address.valid()) continue;
    if (config.interface.empty() && (same_ip(address, advertised) || same_ip(address, chosen_by_system)))
      wanted.emplace(entry->ifa_name);
    if (v6 ? config.ipv6 : config.ipv4) places.insert({entry->ifa_name, 0, v6});
  }
  std::set<MdnsPlace> found;
  for (const MdnsPlace& place : places) {
    if (wanted.contains(place.interface))
      found.insert({place.interface, ::if_nametoindex(place.interface.c_str()), place.v6});
  }
  return found;
}

MdnsLink::MdnsLink(boost::asio::io_context& loop, Handler handler)
    : handler_(std::move(handler)), listener_(loop), asker_(loop) {}

Result<std::shared_ptr<MdnsLink>> MdnsLink::open(boost::asio::io_context& loop, const MdnsPlace& place,
                                                 Handler handler) {
  const auto cannot = [&](int error) {
    return fail(Errc::io, place.interface + (place.v6 ? " (IPv6): " : " (IPv4): ") + net::system_message(error),
                error == EADDRINUSE ? "another program has port 5353 and does not share it" : "");
  };
  net::Fd listener = open_mdns_socket(place);
  if (!listener.valid() || !join_mdns_group(listener, place)) return cannot(errno);
  net::Fd asker = open_mdns_socket(place);
  if (!asker.valid() || !send_through(asker, place)) return cannot(errno);

  std::shared_ptr<MdnsLink> link(new MdnsLink(loop, std::move(handler)));
  boost::system::error_code error;
  link->group_ = {boost::asio::ip::make_address(ip_to_string(mdns_group(place).machine()), error),
                  dns::kMulticastPort};
  for (const auto& [socket, fd] : {std::pair{&link->listener_, &listener}, std::pair{&link->asker_, &asker}}) {
    socket->assign(place.v6 ? Udp::v6() : Udp::v4(), fd->get(), error);
    if (error) return cannot(error.value());
    fd->release();
    socket->non_blocking(true, error);
    link->wait(*socket);
  }
  return link;
}

void MdnsLink::ask(ByteView question) {
  boost::system::error_code lost;
  asker_.send_to(boost::asio::buffer(question.data(), question.size()), group_, 0, lost);
}

void MdnsLink::wait(Udp::socket& socket) {
  socket.async_wait(Udp::socket::wait_read,
                    [weak = weak_from_this(), &socket](const boost::system::error_code& error) {
                      const auto self = weak.lock();
                      if (!self || error) return;
                      self->receive(socket);
                      self->wait(socket);
                    });
}

void MdnsLink::receive(Udp::socket& socket) {
  std::array<std::uint8_t, dns::kMulticastBytesMax> datagram{};
  Udp::endpoint sender;
  boost::system::error_code error;
  const std::size_t bytes = socket.receive_from(boost::asio::buffer(datagram), sender, 0, error);
  if (error) return;
  const Bytes answer = handler_(ByteView(datagram.data(), bytes));
  if (!answer.empty() && &socket == &listener_) socket.send_to(boost::asio::buffer(answer), sender, 0, error);
}

}  // namespace hearsay::agent
