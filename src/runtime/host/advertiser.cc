#include "runtime/host/advertiser.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "runtime/net/interfaces.h"

namespace hearsay::host {
namespace {

// How often this machine's addresses are checked. An address is gone after it was missing this many times in a row,
// because interfaces disappear for a moment while they are set up again.
constexpr auto kAddressLook = std::chrono::seconds(1);
constexpr unsigned kMissedLooks = 3;
// How long after an answer the advertised host name is looked up again.
constexpr auto kHostLook = std::chrono::seconds(30);
// How many peers are used to find out from which of our addresses the system reaches the cluster.
constexpr std::size_t kPeersAsked = 8;

// The address that the options name: directly, by an interface, or by a host name, in this order. Invalid: none.
Result<Address> configured_address(const HostOptions& options) {
  const std::string& name =
      options.advertise_interface.empty() ? options.advertise_host : options.advertise_interface;
  if (options.config.advertise.valid() || name.empty()) return options.config.advertise;
  // find_place would take a misspelled interface for a host name.
  if (!options.advertise_interface.empty() && net::interface_addresses(name).empty()) {
    return fail(
        Errc::invalid_config,
        "advertise_interface: \"" + name + "\" is not an interface of this machine that is up and has an address",
        "it has " + net::interface_names() + "; advertise_host takes host names");
  }
  const auto place = net::find_place(name, 0);
  if (!place) return Failure<Error>(place.error());
  return place->address;
}

// The sockets need the family of the address at which others reach the node. Without a configured address or a
// route to a seed, that may be any address of the machine.
Address default_bind(const Address& configured, const LocalAddresses& local) {
  if (configured.valid()) return net::pick_bind(std::vector{configured});
  if (local.sources.empty()) return net::pick_bind(local.addresses);
  return net::pick_bind(std::vector{pick_own(parse_address("::").value(), local)});
}

}  // namespace

std::optional<Error> Advertiser::open(const HostOptions& options) {
  const auto configured = configured_address(options);
  if (!configured) return configured.error();
  wanted_ = *configured;
  seeds_ = options.seeds;

  const LocalAddresses local = local_addresses();
  const auto bound = pool_.open(options.bind.valid() ? options.bind : default_bind(wanted_, local));
  if (!bound) return bound.error();

  const Address own = pick_own(*bound, local);
  const auto first = net::pick_advertise(wanted_, *bound, own.valid() ? std::vector{own} : local.addresses);
  if (!first) return first.error();
  advertised_ = *first;
  also_at_ = own_addresses(net::machine_addresses(net::Bridges::with));
  interface_ = options.advertise_interface;
  host_ = options.advertise_host;
  return std::nullopt;
}

void Advertiser::log_addresses() const {
  pool_.log(LogLevel::info, "listening on " + to_string(pool_.bound()) + ", advertising " + to_string(advertised_) +
                                " (UDP and TCP)");
  if (advertised_.is_loopback() && pool_.bound().is_unspecified() && !wanted_.valid()) {
    pool_.log(LogLevel::warning,
              "this machine has no address yet that others can reach: as soon as it has one, it is advertised");
  }
}

void Advertiser::watch(const net::PooledNode& node, std::vector<std::string> seeds, Handlers handlers) {
  node_ = &node;
  seeds_ = std::move(seeds);
  handlers_ = std::move(handlers);
  if (!pool_.bound().is_loopback()) watch_machine();
  if (!host_.empty()) watch_host();
}

void Advertiser::close() {
  machine_timer_.cancel();
  host_timer_.cancel();
}

void Advertiser::watch_machine() {
  machine_timer_.expires_after(kAddressLook);
  machine_timer_.async_wait(lifetime_.guard([this](const boost::system::error_code& cancelled) {
    if (cancelled) return;
    check_machine();
    watch_machine();
  }));
}

void Advertiser::check_machine() {
  const auto machine = net::machine_addresses(net::Bridges::with);
  if (machine.empty()) return;  // the system did not say, for example because no descriptors are left
  const bool is_here = std::ranges::any_of(machine, [&](const Address& own) { return same_ip(own, advertised_); });
  missed_looks_ = is_here ? 0 : missed_looks_ + 1;

  const Address next = choose_next();
  if (next != advertised_) {
    pool_.log(LogLevel::info,
              (is_here && !advertised_.is_loopback() ? "there is a better address to reach this node: advertising "
                                                     : "this machine has another address now: advertising ") +
                  to_string(next) + " instead of " + to_string(advertised_));
  } else if (missed_looks_ == kMissedLooks) {
    warn_of_lost_address();
  }
  auto own = own_addresses(machine);
  if (next == advertised_ && own == also_at_) return;
  also_at_ = std::move(own);
  advertise(next);
}

// Only sockets that are bound to all addresses receive at a new one.
bool Advertiser::may_move() const {
  return pool_.bound().is_unspecified() && (!wanted_.valid() || !interface_.empty());
}

Address Advertiser::choose_next() {
  if (!may_move()) return advertised_;
  Address next = advertised_;
  if (missed_looks_ >= kMissedLooks || advertised_.is_loopback()) {
    // No other machine reaches the node now, so there is no reason to wait until the new address proves stable.
    if (const Address found = pick_own(pool_.bound(), local_addresses()); found.valid() && !found.is_loopback())
      next = found;
  } else if (missed_looks_ == 0) {
    if (const Address found = better_.look(pool_.bound(), advertised_, local_addresses()); found.valid())
      next = found;
  }
  if (!interface_.empty()) next.port = advertised_.port;
  return next;
}

void Advertiser::warn_of_lost_address() const {
  // A configured address may belong to a NAT, and then it never was on this machine.
  if (!may_move() && !same_ip(advertised_, pool_.bound())) return;
  pool_.log(LogLevel::warning,
            "no interface that is up has " + ip_to_string(advertised_) + ", where others reach this node; " +
                (may_move() ? "as soon as there is another address, that one is advertised"
                            : "they reach it again when that is back; it is bound to that address, and only "
                              "a restart binds another one"));
}

void Advertiser::watch_host() {
  host_timer_.expires_after(kHostLook);
  host_timer_.async_wait(lifetime_.guard([this](const boost::system::error_code& cancelled) {
    if (cancelled) return;
    pool_.resolve(host_, advertised_.port,
                  lifetime_.guard([this](const Resolved& resolved) { on_host_resolved(resolved); }));
  }));
}

void Advertiser::on_host_resolved(const Resolved& resolved) {
  watch_host();
  if (resolved.addresses.empty()) return;  // no name server answers, so the old address stays
  const Address next = net::pick_of_host(host_, resolved.addresses, advertised_);
  if (next == advertised_ || (next.is_loopback() && !advertised_.is_loopback())) return;
  pool_.log(LogLevel::info, host_ + " has another address now: advertising " + to_string(next) + " instead of " +
                                to_string(advertised_));
  advertise(next);
}

void Advertiser::advertise(const Address& next) {
  {
    const std::lock_guard lock(mutex_);
    advertised_ = next;
  }
  handlers_.changed();
}

std::vector<Address> Advertiser::own_addresses(const std::vector<Address>& machine) const {
  const Address bound = pool_.bound();
  std::vector<Address> own{bound};
  if (!bound.is_unspecified()) return own;
  for (Address address : machine) {
    address.port = bound.port;
    own.push_back(address);
  }
  return own;
}

std::vector<Address> Advertiser::some_peers() const {
  std::vector<Address> peers;
  const auto take = [&](const Address& peer) {
    if (peers.size() < kPeersAsked && peer.valid()) peers.push_back(peer);
  };
  for (const std::string& seed : seeds_) {
    const std::string place = seed.substr(seed.rfind('/') + 1);  // without the node's name in "NODE/ADDRESS"
    const auto parts = split_host_port(place, kGossipPort);
    if (!parts) continue;
    if (const auto address = parse_address(parts->host, parts->port)) take(*address);
    if (node_ == nullptr) continue;
    for (const Address& address : node_->resolved(parts->host)) take(address);
  }
  return peers;
}

LocalAddresses Advertiser::local_addresses() const {
  LocalAddresses seen;
  const auto look = [&](const std::vector<Address>& peers) {
    for (const Address& peer : peers) {
      if (const Address source = net::source_towards(peer); source.valid()) seen.sources.push_back(source);
    }
  };
  look(some_peers());
  if (seen.sources.empty() && node_ != nullptr) {  // the others have joined this node, so it has no seeds
    const auto members = handlers_.members();
    std::vector<Address> places;
    for (const Member& member : *members) {
      if (places.size() < kPeersAsked && !member.is_self) places.push_back(member.address);
    }
    look(places);
  }
  if (!interface_.empty()) {
    seen.addresses = net::interface_addresses(interface_);
    return seen;
  }
  seen.addresses = net::machine_addresses(net::Bridges::without);
  // The way to the peers may lead over a bridge, which machine_addresses left out.
  for (const Address& source : seen.sources) {
    if (!std::ranges::contains(seen.addresses, source)) seen.addresses.push_back(source);
  }
  return seen;
}

}  // namespace hearsay::host
