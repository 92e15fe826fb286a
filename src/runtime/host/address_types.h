// The types of settings that hold addresses. They look up interfaces and host names, which the core cannot.
#pragma once

#include <optional>

#include "hearsay/command.h"
#include "runtime/net/interfaces.h"
#include "settings/setting.h"

namespace hearsay::host {

inline constexpr settings::Type kPlace{
    settings::Kind::text,
    "an IP address, an interface or a host name, with or without port, such as \"10.0.0.1:7946\" or \"eth0\""};

settings::Read read_place(const settings::Input& in, std::uint16_t default_port, net::Place& to);
// Adds peers: HOST or HOST:PORT.
settings::Read read_peers(const settings::Input& in, settings::Texts& to);
inline constexpr settings::Type kPeers{
    settings::Kind::list, "a list of peers, such as [\"10.0.0.1:7946\"]", {0, kJoinPeersMax}};

template <std::uint16_t default_port>
settings::Read read_address_or_off(const settings::Input& in, std::optional<Address>& to) {
  const auto* word = std::get_if<std::string>(&in.given.value);
  net::Place place;
  settings::Read wrong = word != nullptr && word->empty() ? std::nullopt : read_place(in, default_port, place);
  to = place.address.valid() ? std::optional(place.address) : std::nullopt;
  return wrong;
}
std::string show_address_or_off(const std::optional<Address>& address);

// "" switches it off.
template <std::uint16_t default_port>
settings::Field address_or_off(std::optional<Address>& place) {
  return settings::field<read_address_or_off<default_port>, show_address_or_off>(place, kPlace);
}

}  // namespace hearsay::host
