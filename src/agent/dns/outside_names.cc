#include "agent/dns/outside_names.h"

#include <resolv.h>

#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <utility>

#include "dns/name.h"

namespace hearsay::agent {
namespace {

// The system does not say how long an address is valid, and the resolver behind it has a cache.
constexpr std::chrono::seconds kOutsideAge{1};
constexpr std::chrono::seconds kOutsideWaitMax{1};
constexpr std::size_t kOutsideNamesMax = 1024;
constexpr std::size_t kOutsideWaitingMax = 1024;

}  // namespace

Resolved look_up_instance(const std::string& absolute_name, std::uint16_t port, bool v4, bool v6) {
  // A dot at the end would turn the search domains off, but /etc/hosts as well.
  const std::string name = absolute_name.substr(0, absolute_name.find_last_not_of('.') + 1);
  if (!name.contains('.')) return net::Resolver::system_lookup(name, port, v4, v6);
  ::res_init();
  const auto options = _res.options;  // of this thread alone
  _res.options &= ~static_cast<unsigned long>(RES_DNSRCH | RES_DEFNAMES);
  Resolved resolved = net::Resolver::system_lookup(name, port, v4, v6);
  _res.options = options;
  return resolved;
}

struct OutsideNames::Entry {
  using Clock = std::chrono::steady_clock;
  explicit Entry(boost::asio::io_context& loop) : timer(loop, kOutsideWaitMax) {}

  boost::asio::steady_timer timer;
  Clock::time_point expires = Clock::time_point::max();  // never while it is looked up
  bool is_awaited = true;
  std::vector<Address> addresses;
  std::vector<std::function<void()>> waiting;
};

OutsideNames::OutsideNames(boost::asio::io_context& loop, net::Resolver::Lookup lookup)
    : loop_(loop), resolver_(loop, true, true, counters_, std::move(lookup)) {}

OutsideAddresses OutsideNames::find(const std::string& name, bool may_wait) {
  const auto now = Entry::Clock::now();
  auto found = entries_.find(name);
  if (found == entries_.end() || found->second->expires < now) {
    if (!may_wait) return {};
    if (entries_.size() >= kOutsideNamesMax)
      std::erase_if(entries_, [now](const auto& entry) { return entry.second->expires < now; });
    if (entries_.size() >= kOutsideNamesMax) return {};
    found = entries_.insert_or_assign(name, std::make_shared<Entry>(loop_)).first;
    const std::weak_ptr<Entry> weak = found->second;
    found->second->timer.async_wait([this, weak](const boost::system::error_code&) {
      if (const auto late = weak.lock()) resume(*late);
    });
    resolver_.resolve(dns::describe_name(name), 0, [this, weak](Resolved resolved) {
      const auto done = weak.lock();
      done->addresses = std::move(resolved.addresses);
      done->expires = Entry::Clock::now() + kOutsideAge;
      resume(*done);
    });
  }
  Entry* entry = found->second.get();
  if (!entry->is_awaited || !may_wait || waiting_ >= kOutsideWaitingMax) return {entry->addresses};
  return {{}, [this, entry](std::function<void()> then) {
            ++waiting_;
            entry->waiting.push_back(std::move(then));
          }};
}

void OutsideNames::resume(Entry& entry) {
  entry.is_awaited = false;
  waiting_ -= entry.waiting.size();
  for (const auto& then : std::exchange(entry.waiting, {})) then();
}

}  // namespace hearsay::agent
