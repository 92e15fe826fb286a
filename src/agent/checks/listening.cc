#include "agent/checks/listening.h"

#include <algorithm>

#include "base/ascii.h"

namespace hearsay::agent {
namespace {

constexpr Address kAnyV4{4};
constexpr Address kAnyV6{16};
constexpr Address kLocalV4{4, {127, 0, 0, 1}};
constexpr Address kLocalV6{16, {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};

bool is_same_name(std::string_view address, std::string_view name) {
  if (address.ends_with('.')) address.remove_suffix(1);
  return base::lower_case(address) == base::lower_case(name);
}

// Without its interface, which the kernel's list of sockets does not have either.
Result<Address> ip_in(std::string_view address) { return parse_address(address.substr(0, address.find('%'))); }

bool has_ip(const std::vector<Address>& all, const Address& ip) {
  return std::ranges::any_of(all, [&](const Address& address) { return same_ip(address, ip); });
}

// The addresses of this machine for which `address` stands. None: not known yet.
std::optional<std::vector<Address>> local_ips_of(const std::string& address, const MachineNetwork& network) {
  if (address.empty()) return std::vector{network.member};
  if (is_same_name(address, "localhost")) return std::vector{kLocalV4, kLocalV6};
  std::vector<Address> ips;
  const bool is_name = needs_lookup(address);
  if (is_name) {
    const auto found = network.names.find(address);
    if (found == network.names.end()) return std::nullopt;
    ips = found->second;
  } else {
    ips.push_back(*ip_in(address));
  }
  std::erase_if(ips, [&](const Address& ip) {
    return !ip.is_loopback() && !same_ip(ip, network.member) && !has_ip(network.interfaces, ip);
  });
  // Others may resolve a name of this machine to another of its addresses: Debian writes it into /etc/hosts as
  // 127.0.1.1.
  if (is_name && (!ips.empty() || is_same_name(address, network.host_name))) {
    ips.push_back(network.member);
    ips.insert(ips.end(), network.interfaces.begin(), network.interfaces.end());
  }
  return ips;
}

}  // namespace

bool needs_lookup(std::string_view address) {
  return !address.empty() && !is_same_name(address, "localhost") && !ip_in(address);
}

std::optional<Listening> judge_listening(const std::string& address, std::uint16_t port,
                                         const MachineNetwork& network) {
  if (!network.member.valid()) return std::nullopt;
  const auto ips = local_ips_of(address, network);
  if (!ips) return std::nullopt;
  if (ips->empty()) return Listening{};
  const auto listens_at = [&](const Address& ip) {
    return std::ranges::binary_search(network.sockets, Address{ip.ip_bytes, ip.ip, port});
  };
  const auto accepts = [&](const Address& ip) {
    return listens_at(ip) || listens_at(ip.is_v4() ? kAnyV4 : kAnyV6);
  };
  // Several agents may share a machine, each with an address such as 127.0.0.2. They must not take the listeners of
  // each other for their own. A real address may be that of a proxy in front of localhost.
  const auto listens_for = [&](const Address& ip) {
    const bool counts_localhost = !ip.is_loopback() || same_ip(ip, kLocalV4) || same_ip(ip, kLocalV6);
    return accepts(ip) || (counts_localhost && (listens_at(kLocalV4) || listens_at(kLocalV6)));
  };
  const bool has_address_of_member = !needs_lookup(address) && has_ip(*ips, network.member);
  return Listening{true, std::ranges::any_of(*ips, listens_for), has_address_of_member && accepts(network.member)};
}

}  // namespace hearsay::agent
