#include "agent/checks/port_watch.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <iterator>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "agent/checks/listeners.h"
#include "runtime/net/interfaces.h"
#include "runtime/net/resolver.h"

namespace hearsay::agent {
namespace {

constexpr std::chrono::milliseconds kBetweenPortLooks{200};
constexpr std::chrono::seconds kBetweenInterfaceLooks{2};
constexpr std::chrono::seconds kBetweenNameLookups{30};

std::string name_of_machine() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

std::optional<std::vector<Address>> sorted_listeners(PortRange ports) {
  auto sockets = listening_sockets(ports);
  if (!sockets) return sockets;
  std::ranges::sort(*sockets);
  sockets->erase(std::unique(sockets->begin(), sockets->end()), sockets->end());
  return sockets;
}

}  // namespace

struct PortWatch::Impl : std::enable_shared_from_this<PortWatch::Impl> {
  using Clock = std::chrono::steady_clock;
  struct Watched {
    std::string address;
    std::uint16_t port = 0;
    std::optional<Listening> found{};
  };

  Impl(boost::asio::io_context& loop, Changed to)
      : timer(loop), resolver(loop, true, true, counters), changed(std::move(to)) {}

  // Reads what may have changed, and continues while there is something to watch.
  void check_port() {
    const Clock::time_point begin = Clock::now();
    look_at_sockets();
    if (begin >= next_interfaces) look_at_interfaces();
    if (begin >= next_names && unresolved.empty()) {
      next_names = begin + kBetweenNameLookups;
      for (const auto& [name, ids] : by_name) unresolved.insert(name);
      resolve();
    }
    is_looking = true;
    // Without netlink, a look is slow on a machine with many connections.
    timer.expires_after(std::max<Clock::duration>(kBetweenPortLooks, took * 20));
    timer.async_wait([weak = weak_from_this()](const boost::system::error_code& cancelled) {
      const auto self = weak.lock();
      if (!self || cancelled) return;
      self->is_looking = false;
      if (!self->watched.empty()) self->check_port();
      self->report_state();
    });
  }

  // Makes sure that network.sockets has the listeners on this port.
  void look_at_port(std::uint16_t port) {
    if (is_looking && ports.contains(port)) return;
    ports = is_looking ? PortRange{std::min(ports.first, port), std::max(ports.last, port)} : PortRange{port, port};
    is_looking ? look_at_sockets() : check_port();
  }

  void look_at_sockets() {
    const Clock::time_point begin = Clock::now();
    auto sockets = sorted_listeners(ports);
    // The shorter of two looks, because one may have been interrupted.
    const Clock::duration last = Clock::now() - begin;
    took = std::min(last, std::exchange(took_before, last));
    if (!sockets) return;
    // While others open and close sockets, the kernel's list may miss one.
    if (!std::ranges::includes(*sockets, network.sockets)) {
      const auto again = sorted_listeners(ports);
      if (!again) return;
      std::vector<Address> both;
      std::ranges::set_union(*sockets, *again, std::back_inserter(both));
      sockets = std::move(both);
    }
    std::vector<Address> moved;
    std::ranges::set_symmetric_difference(*sockets, network.sockets, std::back_inserter(moved));
    for (const Address& socket : moved) {
      if (const auto ids = by_port.find(socket.port); ids != by_port.end())
        stale.insert(ids->second.begin(), ids->second.end());
    }
    network.sockets = *std::move(sockets);
    if (!std::exchange(has_sockets, true)) all_are_stale();
  }

  void look_at_interfaces() {
    next_interfaces = Clock::now() + kBetweenInterfaceLooks;
    std::vector<Address> interfaces = net::machine_addresses(net::Bridges::with);
    std::string host_name = name_of_machine();
    // Without any, the system did not say.
    if (interfaces.empty() || (interfaces == network.interfaces && host_name == network.host_name)) return;
    network.interfaces = std::move(interfaces);
    network.host_name = std::move(host_name);
    all_are_stale();
  }

  void resolve() {
    while (!unresolved.empty() && lookups < net::Resolver::kThreadsMax) {
      const std::string name = std::move(unresolved.extract(unresolved.begin()).value());
      ++lookups;
      resolver.resolve(name, 0, [this, name](const Resolved& answer) {
        --lookups;
        if (const auto ids = by_name.find(name); ids != by_name.end()) {
          // If the name server fails, the earlier answer stays.
          std::vector<Address>& known = network.names[name];
          if (!answer.addresses.empty()) known = answer.addresses;
          stale.insert(ids->second.begin(), ids->second.end());
        }
        resolve();
        report_state();
      });
    }
  }

  void all_are_stale() {
    for (const auto& [id, watch] : watched) stale.insert(id);
  }

  std::optional<Listening> judge(const Watched& watch) const {
    return has_sockets ? judge_listening(watch.address, watch.port, network) : std::nullopt;
  }

  void report_state() {
    for (const std::string& id : std::exchange(stale, {})) {
      const auto entry = watched.find(id);
      if (entry == watched.end()) continue;
      const auto found = judge(entry->second);
      if (found && std::exchange(entry->second.found, found) != found) changed(id, *found);
    }
  }

  boost::asio::steady_timer timer;
  SocketCounters counters;
  net::Resolver resolver;  // not that of the checks, which must not wait for these lookups
  const Changed changed;
  MachineNetwork network;
  PortRange ports;  // of network.sockets; the kernel leaves the others out, which saves most of the time
  std::map<std::string, Watched> watched;
  std::map<std::uint16_t, std::set<std::string>> by_port;
  std::map<std::string, std::set<std::string>> by_name;
  std::set<std::string> stale;       // instances that must be judged again
  std::set<std::string> unresolved;  // names that wait for their lookup
  std::size_t lookups = 0;
  Clock::time_point next_interfaces{};
  Clock::time_point next_names{};
  Clock::duration took{};
  Clock::duration took_before{};
  bool has_sockets = false;
  bool is_looking = false;
};

PortWatch::PortWatch(boost::asio::io_context& loop, Changed changed)
    : impl_(std::make_shared<Impl>(loop, std::move(changed))) {}

PortWatch::~PortWatch() = default;

void PortWatch::set_member(const Address& advertised) {
  if (std::exchange(impl_->network.member, advertised) != advertised) impl_->all_are_stale();
}

std::optional<Listening> PortWatch::watch(const std::string& id, const std::string& address, std::uint16_t port) {
  if (const auto entry = impl_->watched.find(id); entry != impl_->watched.end()) {
    if (entry->second.address == address && entry->second.port == port) return entry->second.found;
    forget(id);
  }
  if (port == 0) return std::nullopt;
  impl_->look_at_port(port);
  impl_->by_port[port].insert(id);
  if (needs_lookup(address)) {
    std::set<std::string>& ids = impl_->by_name[address];
    if (ids.empty()) impl_->unresolved.insert(address);
    ids.insert(id);
    impl_->resolve();
  }
  Impl::Watched& watch = impl_->watched[id] = {address, port};
  return watch.found = impl_->judge(watch);
}

void PortWatch::forget(const std::string& id) {
  const auto entry = impl_->watched.extract(id);
  if (!entry) return;
  // True: it was the last one.
  const auto leave = [&](auto& index, const auto& key) {
    const auto ids = index.find(key);
    if (ids == index.end() || ids->second.erase(id) == 0 || !ids->second.empty()) return false;
    index.erase(ids);
    return true;
  };
  leave(impl_->by_port, entry.mapped().port);
  if (!leave(impl_->by_name, entry.mapped().address)) return;
  impl_->network.names.erase(entry.mapped().address);
  impl_->unresolved.erase(entry.mapped().address);
}

}  // namespace hearsay::agent
