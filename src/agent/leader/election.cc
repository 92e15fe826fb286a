#include "agent/leader/election.h"

#include <array>

namespace hearsay::agent {

const char* name_of(Election::Of of) {
  constexpr std::array kNames{"election", "watch", "patroni"};
  return kNames[static_cast<std::size_t>(of)];
}

const char* name_of(Election::Stand stand) {
  constexpr std::array kNames{"always", "never", "while_listening"};
  return kNames[static_cast<std::size_t>(stand)];
}

std::string address_of(const Election& election, const Address& here) {
  if (!election.address.empty() && election.address.front() != ':') return election.address;
  const bool v6 = ip_to_string(here).contains(':');
  const bool bare = election.address.empty();
  return v6 && !bare ? "[" + ip_to_string(here) + "]" + election.address : ip_to_string(here) + election.address;
}

std::vector<Address> listening_places(const Election& election, const Address& here) {
  const auto parts = split_host_port(address_of(election, here), 0);
  if (!parts || parts->port == 0) return {};
  std::vector<Address> places;
  for (const std::string& ip : {parts->host, ip_to_string(here), std::string("0.0.0.0"), std::string("::")}) {
    if (const auto place = parse_address(ip, parts->port)) places.push_back(*place);
  }
  return places;
}

}  // namespace hearsay::agent
