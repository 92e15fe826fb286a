#include "agent/checks/listeners.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstring>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "agent/checks/proc_sockets.h"
#include "runtime/net/socket.h"

namespace hearsay::agent {
namespace {

constexpr std::chrono::milliseconds kListenersPause{200};

struct DiagRequest {
  nlmsghdr head{};
  inet_diag_req what{};
  nlattr filter_head{};
  std::array<inet_diag_bc_op, 4> filter{};
};

// The kernel runs this program for each socket. A comparison has its port in the next operation, and jumps by the
// first or the second number of bytes. A jump to the end accepts the socket, and one beyond it rejects it.
std::array<inet_diag_bc_op, 4> filter_for(PortRange ports) {
  constexpr std::uint8_t kStep = sizeof(inet_diag_bc_op);
  return {{{INET_DIAG_BC_S_GE, 2 * kStep, 5 * kStep},
           {0, 0, ports.first},
           {INET_DIAG_BC_S_LE, 2 * kStep, 3 * kStep},
           {0, 0, ports.last}}};
}

// The older kind of request covers IPv4 and IPv6, so the kernel walks through its table only once.
bool ask_for_listeners(int socket, PortRange ports) {
  DiagRequest request;
  request.filter_head = {sizeof request.filter_head + sizeof request.filter, INET_DIAG_REQ_BYTECODE};
  request.filter = filter_for(ports);
  request.head.nlmsg_len = sizeof request;
  request.head.nlmsg_type = TCPDIAG_GETSOCK;
  request.head.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  request.what.idiag_states = 1u << TCP_LISTEN;
  return ::send(socket, &request, sizeof request, 0) == static_cast<ssize_t>(sizeof request);
}

bool is_ipv6_only(std::string_view attributes) {
  for (nlattr head{}; attributes.size() > sizeof head;) {
    std::memcpy(&head, attributes.data(), sizeof head);
    if (head.nla_len < sizeof head) break;
    if (head.nla_type == INET_DIAG_SKV6ONLY) return attributes[sizeof head] != 0;
    attributes.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(head.nla_len), attributes.size()));
  }
  return false;
}

void add_listener(const Address& socket, bool ipv6_only, std::vector<Address>& to) {
  to.push_back(socket);
  if (!socket.is_v4() && socket.is_unspecified() && !ipv6_only) to.push_back(Address{4, {}, socket.port});
}

// Reads the answers to one request. The kernel writes them while we read, so this never waits.
bool take_listeners(int socket, std::vector<Address>& to) {
  alignas(nlmsghdr) std::array<char, 32768> buffer;
  for (;;) {
    const ssize_t got = ::recv(socket, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return false;
    for (std::size_t at = 0; at + sizeof(nlmsghdr) <= static_cast<std::size_t>(got);) {
      nlmsghdr head;
      std::memcpy(&head, buffer.data() + at, sizeof head);
      if (head.nlmsg_type == NLMSG_DONE) return true;
      if (head.nlmsg_type == NLMSG_ERROR || head.nlmsg_len < sizeof head) return false;
      inet_diag_msg found;
      if (head.nlmsg_len >= NLMSG_HDRLEN + sizeof found) {
        std::memcpy(&found, buffer.data() + at + NLMSG_HDRLEN, sizeof found);
        const std::size_t bytes = found.idiag_family == AF_INET ? 4 : 16;
        const std::string_view message(buffer.data() + at, head.nlmsg_len);
        add_listener(Address::from_ip({reinterpret_cast<const std::uint8_t*>(found.id.idiag_src), bytes},
                                      ntohs(found.id.idiag_sport)),
                     is_ipv6_only(message.substr(NLMSG_HDRLEN + sizeof found)), to);
      }
      at += NLMSG_ALIGN(head.nlmsg_len);
    }
  }
}

std::optional<std::vector<Address>> listeners_of_netlink(PortRange ports) {
  const net::Fd socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  std::vector<Address> found;
  if (!socket.valid() || !ask_for_listeners(socket.get(), ports) || !take_listeners(socket.get(), found))
    return std::nullopt;
  return found;
}

}  // namespace

std::optional<std::vector<Address>> listening_sockets(PortRange ports) {
  if (auto found = listeners_of_netlink(ports)) return found;
  // Some containers may not ask netlink.
  std::ifstream v4("/proc/net/tcp");
  std::ifstream v6("/proc/net/tcp6");  // missing without IPv6
  if (!v4) return std::nullopt;
  std::vector<Address> found = read_proc_listeners(v4);
  for (const Address& socket : read_proc_listeners(v6)) add_listener(socket, false, found);
  std::erase_if(found, [ports](const Address& socket) { return !ports.contains(socket.port); });
  return found;
}

struct Listeners::Impl : std::enable_shared_from_this<Listeners::Impl> {
  Impl(boost::asio::io_context& loop, Changed to) : timer(loop), changed(std::move(to)) {}

  void scan_after(std::chrono::milliseconds pause) {
    timer.expires_after(pause);
    timer.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
      const auto self = weak.lock();
      if (!self || cancelled || self->watched.empty()) return;
      self->scan();
      if (!self->watched.empty()) self->scan_after(kListenersPause);
    });
  }

  // Which of the watched services have a listener; none: the kernel does not say.
  std::optional<std::set<std::string>> present() const {
    auto sockets = listening_sockets();
    if (!sockets) return std::nullopt;
    std::ranges::sort(*sockets);
    std::set<std::string> found;
    for (const auto& [service, state] : watched) {
      if (std::ranges::any_of(state.places,
                              [&](const Address& at) { return std::ranges::binary_search(*sockets, at); }))
        found.insert(service);
    }
    return found;
  }

  void scan() {
    auto found = present();
    if (!found) return;
    const bool lost = std::ranges::any_of(
        watched, [&](const auto& entry) { return entry.second.listens == true && !found->contains(entry.first); });
    // While others open and close sockets, the kernel's list may miss one.
    if (lost) {
      const auto again = present();
      if (!again) return;
      found->insert(again->begin(), again->end());
    }
    std::vector<std::pair<std::string, bool>> news;
    for (auto& [service, state] : watched) {
      const bool now = found->contains(service);
      if (state.listens && *state.listens != now) news.emplace_back(service, now);
      state.listens = now;
    }
    for (const auto& [service, listens] : news) {
      if (watched.contains(service)) changed(service, listens);
    }
  }

  struct State {
    std::vector<Address> places;
    std::optional<bool> listens;
    bool has_port_of(const std::vector<Address>& other) const {
      return !places.empty() && !other.empty() && places.front().port == other.front().port;
    }
  };

  boost::asio::steady_timer timer;
  const Changed changed;
  std::map<std::string, State> watched;
};

Listeners::Listeners(boost::asio::io_context& loop, Changed changed)
    : impl_(std::make_shared<Impl>(loop, std::move(changed))) {}

Listeners::~Listeners() {
  impl_->watched.clear();
  impl_->timer.cancel();
}

void Listeners::watch(Places places) {
  auto& known = impl_->watched;
  const bool idle = known.empty();
  std::erase_if(known, [&](const auto& entry) { return !places.contains(entry.first); });
  for (auto& [service, at] : places) {
    Impl::State& state = known[service];
    if (!state.has_port_of(at)) state.listens.reset();
    state.places = std::move(at);
  }
  if (known.empty()) impl_->timer.cancel();
  if (idle && !known.empty()) impl_->scan_after(std::chrono::milliseconds(0));
}

std::optional<bool> Listeners::listens(const std::string& service) const {
  const auto found = impl_->watched.find(service);
  return found == impl_->watched.end() ? std::nullopt : found->second.listens;
}

}  // namespace hearsay::agent
