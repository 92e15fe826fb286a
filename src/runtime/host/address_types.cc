#include "runtime/host/address_types.h"

#include "base/words.h"
#include "settings/types.h"

namespace hearsay::host {

using settings::ValueError;

settings::Read read_place(const settings::Input& in, std::uint16_t default_port, net::Place& to) {
  const auto* word = std::get_if<std::string>(&in.given.value);
  if (word == nullptr) return in.wrong_type();
  auto place = net::find_place(base::unquote(*word), default_port);
  if (!place) {
    const net::NoPlace& error = place.error();
    return ValueError{error.cause, in.wrong_type().cure + (error.cure.empty() ? "" : "; ") + error.cure,
                      error.may_come};
  }
  to = *std::move(place);
  return std::nullopt;
}

settings::Read read_peers(const settings::Input& in, settings::Texts& to) {
  settings::Texts peers;
  if (auto wrong = settings::read_names(in, peers)) return wrong;
  for (std::string& peer : peers) {
    // Loki and Mimir write "dns+NAME" for all addresses of a name, which NAME means here.
    if (peer.starts_with("dns+")) peer.erase(0, 4);
    // The rest of a URL may hold a password.
    if (const std::size_t scheme = peer.find("://"); scheme != std::string::npos)
      return ValueError{"a peer is a URL", "write HOST or HOST:PORT, without " + peer.substr(0, scheme) + "://"};
    if (peer.starts_with("dnssrv+") || peer.starts_with("dnssrvnoa+")) {
      in.warn("the peer \"" + peer +
              "\" will not be found, because SRV records are not looked up; write HOST:PORT, which stands for all "
              "addresses of that name");
    }
    const auto parts = split_host_port(peer, kGossipPort);
    if (!parts) return ValueError{parts.error().cause, "write for example \"10.0.0.1:7946\" or \"node1\""};
    const bool is_no_name = parts->host.find_first_not_of("0123456789./-") == std::string::npos ||
                            parts->host.find_first_of("=${}[]*|") != std::string::npos;
    if (is_no_name && !parse_address(peer))
      in.warn(
          "the peer \"" + peer +
          "\" is neither an IP address nor a host name; write for example 10.0.0.1:7946, without leading zeros");
    to.push_back(peer);
  }
  return std::nullopt;
}

std::string show_address_or_off(const std::optional<Address>& address) {
  return settings::toml_text(address ? to_string(*address) : "");
}

}  // namespace hearsay::host
