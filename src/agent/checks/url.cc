#include "agent/checks/url.h"

#include <algorithm>

#include "hearsay/address.h"

namespace hearsay::agent {
namespace {

// Removes `prefix`, in small or capital letters.
bool take_scheme(std::string_view& text, std::string_view prefix) {
  const auto same = [](char a, char b) { return (a >= 'A' && a <= 'Z' ? a - 'A' + 'a' : a) == b; };
  if (text.size() < prefix.size() || !std::equal(prefix.begin(), prefix.end(), text.begin(),
                                                 [&](char wanted, char there) { return same(there, wanted); }))
    return false;
  text.remove_prefix(prefix.size());
  return true;
}

std::uint16_t port_of_scheme(bool tls) { return tls ? 443 : 80; }

}  // namespace

std::string Url::authority() const {
  const std::string bare = host.substr(0, host.find('%'));  // a zone means something on this machine only
  const std::string name = bare.find(':') == std::string::npos ? bare : "[" + bare + "]";
  return port == port_of_scheme(tls) ? name : name + ":" + std::to_string(port);
}

std::string Url::text() const { return (tls ? "https://" : "http://") + authority() + target; }

bool is_same_server(const Url& from, const Url& to) {
  if (from.host != to.host || (from.tls && !to.tls)) return false;
  return from.port == to.port || (from.port == port_of_scheme(from.tls) && to.port == port_of_scheme(to.tls));
}

std::optional<Url> parse_url(std::string_view text) {
  // A space or a line break would change the request.
  if (std::ranges::any_of(text, [](char c) { return static_cast<unsigned char>(c) <= ' ' || c == 0x7f; }))
    return std::nullopt;
  Url url;
  url.tls = take_scheme(text, "https://");
  if (!url.tls && !take_scheme(text, "http://")) return std::nullopt;
  text = text.substr(0, text.find('#'));
  const std::size_t end = std::min(text.find_first_of("/?"), text.size());
  std::string_view server = text.substr(0, end);
  url.target = text.substr(end);
  if (!url.target.starts_with('/')) url.target.insert(0, 1, '/');
  if (const std::size_t at = server.rfind('@'); at != std::string_view::npos) {
    url.user = server.substr(0, at);
    server.remove_prefix(at + 1);
  }
  const auto split = split_host_port(server, port_of_scheme(url.tls));
  if (!split || split->host.empty() || split->port == 0) return std::nullopt;
  url.host = split->host;
  url.port = split->port;
  return url;
}

std::optional<Url> follow(const Url& from, std::string_view location) {
  if (location.empty()) return std::nullopt;
  if (auto url = parse_url(location)) return url;
  const std::string scheme = from.tls ? "https:" : "http:";
  if (location.starts_with("//")) return parse_url(scheme + std::string(location));
  const std::string_view path = std::string_view(from.target).substr(0, from.target.find('?'));
  std::string_view before;  // what stays of the path
  if (location.front() == '?') before = path;
  if (location.front() != '?' && location.front() != '/') {
    if (location.substr(0, location.find('/')).find(':') != std::string_view::npos) return std::nullopt;
    before = path.substr(0, path.rfind('/') + 1);
  }
  auto url = parse_url(scheme + "//" + from.authority() + std::string(before) + std::string(location));
  if (url) url->host = from.host;  // with its zone
  if (url) url->user = from.user;
  return url;
}

}  // namespace hearsay::agent
