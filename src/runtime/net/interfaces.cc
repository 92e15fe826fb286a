#include "runtime/net/interfaces.h"

#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "runtime/net/resolver.h"
#include "runtime/net/socket.h"

namespace hearsay::net {
namespace {

// The source address that the system would use to reach this peer. Connecting a datagram socket sends nothing.
Address source_of(const Address& peer) {
  const Fd fd(::socket(peer.is_v4() ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  // Prefers the stable address. A temporary one (RFC 8981) is for outgoing connections, and changes every day.
  const int stable = 2;  // IPV6_PREFER_SRC_PUBLIC; <linux/in6.h> and <netinet/in.h> exclude each other
  if (!peer.is_v4())
    static_cast<void>(::setsockopt(fd.get(), IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &stable, sizeof stable));
  const SystemAddress to = to_system(peer, Family::of(peer));
  if (!fd.valid() || ::connect(fd.get(), to.get(), to.bytes) != 0) return {};
  Address source = local_address(fd.get());
  source.port = 0;
  return source;
}

bool is_bridge(const char* interface) {
  const Fd fd(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ethtool_drvinfo driver{};
  driver.cmd = ETHTOOL_GDRVINFO;
  ifreq request{};
  std::strncpy(request.ifr_name, interface, IFNAMSIZ - 1);
  request.ifr_data = reinterpret_cast<char*>(&driver);
  return fd.valid() && ::ioctl(fd.get(), SIOCETHTOOL, &request) == 0 && std::strcmp(driver.driver, "bridge") == 0;
}

// Only those of `interface`, unless it is empty.
std::vector<Address> addresses(Bridges bridges, const std::string& interface) {
  // Any global address will do. A documentation prefix (RFC 5737, RFC 3849) is routed like all others.
  const Address v4 = source_of(parse_address("203.0.113.1", 9).value());
  const Address v6 = source_of(parse_address("2001:db8::", 9).value());

  std::vector<Address> out;
  ifaddrs* list = nullptr;
  if (::getifaddrs(&list) != 0) return out;
  for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr || (entry->ifa_flags & IFF_UP) == 0) continue;
    if (!interface.empty() && interface != entry->ifa_name) continue;
    const int family = entry->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    sockaddr_storage storage{};
    std::memcpy(&storage, entry->ifa_addr, family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    const Address address = from_system(storage);
    if (bridges == Bridges::without && address != v4 && address != v6 && is_bridge(entry->ifa_name)) continue;
    out.push_back(address);
  }
  ::freeifaddrs(list);

  const auto rank = [&](const Address& address) {
    return (address.is_v4() ? 0 : 2) + (address == v4 || address == v6 ? 0 : 1);
  };
  std::stable_sort(out.begin(), out.end(), [&](const Address& a, const Address& b) { return rank(a) < rank(b); });
  return out;
}

// Only host names have dots, except for the number of a VLAN: "eth0.100".
bool may_be_interface(std::string_view name) {
  const std::size_t dot = name.find('.');
  return name.size() < IFNAMSIZ && name.find_first_of("/: \t\r\n") == std::string_view::npos &&
         (dot == std::string_view::npos ||
          (dot + 1 < name.size() && name.find_first_not_of("0123456789", dot + 1) == std::string_view::npos));
}

}  // namespace

std::string interface_names() {
  std::string out;
  struct if_nameindex* const list = ::if_nameindex();
  for (const struct if_nameindex* entry = list; entry != nullptr && entry->if_index != 0; ++entry)
    out += (out.empty() ? "" : ", ") + std::string(entry->if_name);
  if (list != nullptr) ::if_freenameindex(list);
  return out;
}

Address source_towards(const Address& peer) {
  if (!peer.valid() || peer.port == 0 || peer.is_loopback() || peer.is_unspecified()) return {};
  const Address source = source_of(peer);
  const bool usable = source.valid() && !source.is_loopback() && !is_link_local(source) && !same_ip(source, peer);
  return usable ? source : Address{};
}

bool can_bind(const Address& address) {
  if (!address.valid() || address.is_unspecified()) return true;
  Address any_port = address;
  any_port.port = 0;
  const Fd fd(::socket(address.is_v4() ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const SystemAddress at = to_system(any_port, Family::of(any_port));
  return !fd.valid() || ::bind(fd.get(), at.get(), at.bytes) == 0 || errno != EADDRNOTAVAIL;
}

std::vector<Address> machine_addresses(Bridges bridges) { return addresses(bridges, {}); }

std::vector<Address> interface_addresses(const std::string& interface) {
  return addresses(Bridges::with, interface);
}

bool is_private(const Address& address) {
  const auto& ip = address.ip;
  if (address.is_v4()) {
    return ip[0] == 10 || (ip[0] == 172 && (ip[1] & 0xf0) == 16) || (ip[0] == 192 && ip[1] == 168) ||
           (ip[0] == 100 && (ip[1] & 0xc0) == 64);
  }
  return address.valid() && (ip[0] & 0xfe) == 0xfc;
}

Address pick_bind(const std::vector<Address>& machine) {
  const auto is_reached = [](const Address& address) { return !address.is_loopback() && !is_link_local(address); };
  const bool v4 =
      std::ranges::any_of(machine, [&](const Address& address) { return address.is_v4() && is_reached(address); });
  const bool v6 = std::ranges::any_of(machine, [](const Address& address) { return !address.is_v4(); });
  return parse_address(v4 || !v6 ? "0.0.0.0" : "::").value();
}

Address pick_found(const Address& bound, const std::vector<Address>& machine) {
  const auto rank = [](const Address& address) {
    return (address.is_loopback() ? 4 : 0) + (address.is_v4() ? 0 : 2) + (is_private(address) ? 0 : 1);
  };
  Address best;
  for (const Address& address : machine) {
    // A socket on 0.0.0.0 cannot be reached over IPv6; one on :: serves both.
    if (is_link_local(address) || (bound.is_v4() && !address.is_v4())) continue;
    if (!best.valid() || rank(address) < rank(best)) best = address;
  }
  best.port = bound.port;
  return best;
}

Result<Address> pick_advertise(const Address& wanted, const Address& bound, const std::vector<Address>& machine) {
  if (wanted.valid()) {
    // A socket on :: serves both families, any other socket only its own.
    if (wanted.is_v4() != bound.is_v4() && !(wanted.is_v4() && bound.is_unspecified())) {
      return fail(Errc::invalid_config,
                  "the address to advertise, " + to_string(wanted) +
                      ", cannot be reached through a socket bound to " + to_string(bound),
                  "bind and advertise addresses of the same family, or bind [::] for both");
    }
    Address out = wanted;
    if (out.port == 0) out.port = bound.port;
    return out;
  }
  if (!bound.is_unspecified()) return bound;
  const Address found = pick_found(bound, machine);
  if (found.valid()) return found;
  return fail(Errc::invalid_config,
              "bound to all addresses (" + ip_to_string(bound) + "), and this machine has none to advertise",
              "bring an interface up ('ip address' lists them), or advertise the address that others can reach");
}

Address meant_by(std::string_view host, const Address& found, std::string_view own_name,
                 const std::vector<Address>& machine) {
  // Either name may include its domain.
  const auto first_label = [](std::string_view name) { return name.substr(0, name.find('.')); };
  if (!found.is_loopback() || first_label(host) != first_label(own_name)) return found;
  Address anywhere = parse_address("::", found.port).value();
  const Address reached = pick_found(anywhere, machine);
  return reached.valid() && !reached.is_loopback() ? reached : found;
}

Address pick_of_host(std::string_view host, const std::vector<Address>& found, const Address& present) {
  char own_name[256] = {};
  if (::gethostname(own_name, sizeof own_name - 1) != 0) own_name[0] = 0;
  const auto machine = machine_addresses(Bridges::without);
  Address first;
  for (const Address& address : found) {
    const Address meant = meant_by(host, address, own_name, machine);
    if (same_ip(meant, present)) return meant;
    if (!first.valid()) first = meant;
  }
  return first;
}

Result<Place, NoPlace> find_place(std::string_view text, std::uint16_t default_port) {
  const auto address = parse_address(text, default_port);
  if (address) return Place{*address, {}, {}};
  const auto parts = split_host_port(text, default_port);
  if (!parts) return Failure(parts.error());
  if (::if_nametoindex(parts->host.c_str()) != 0) {
    const Address bound = parse_address("::", parts->port).value();  // serves both families
    const Address found = pick_found(bound, interface_addresses(parts->host));
    if (found.valid()) return Place{found, parts->host, {}};
    return Failure(
        NoPlace({Errc::not_found, "the interface " + parts->host + " has no address that others can reach so far",
                 "wait until it is up ('ip address' shows it), or name another one of " + interface_names()},
                true));
  }
  // The system's resolver reads "1.2.3" as 1.2.0.3, but it is more likely an address with a number missing.
  if (parts->host.find_first_not_of("0123456789.") == std::string::npos) return Failure(address.error());
  const auto [resolved, is_temporary_error] = ask_system_resolver(parts->host, parts->port, true, true);
  if (!resolved.addresses.empty()) return Place{pick_of_host(parts->host, resolved.addresses, {}), {}, parts->host};
  const bool may_come = may_be_interface(parts->host) || is_temporary_error;
  return Failure(
      NoPlace({Errc::not_found,
               "\"" + parts->host +
                   "\" is not an IP address, an interface of this machine, or a host name that resolves (" +
                   resolved.why + ")" + (may_come ? " so far" : ""),
               "the interfaces are " + interface_names()},
              may_come));
}

}  // namespace hearsay::net
