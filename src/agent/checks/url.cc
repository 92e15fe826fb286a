#include "agent/checks/url.h"

#include <algorithm>
#include <boost/url/parse.hpp>
#include <boost/url/url.hpp>
#include <charconv>
#include <format>

#include "base/ascii.h"
#include "hearsay/address.h"
#include "http/round_trip.h"

namespace hearsay::agent {
namespace {

namespace urls = boost::urls;

std::uint16_t port_of_scheme(bool tls) { return tls ? 443 : 80; }
bool is_control_byte(char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7f; }
bool is_beyond_ascii(char c) { return static_cast<unsigned char>(c) > 0x7f; }

template <class Predicate>
std::string percent_encode_if(std::string_view text, Predicate is_encoded) {
  std::string out;
  for (const char c : text)
    out += is_encoded(c) ? std::format("%{:02X}", static_cast<unsigned char>(c)) : std::string(1, c);
  return out;
}

// A percent sign without two hex digits stands for itself, as in curl.
std::string percent_decode_leniently(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned char byte = 0;
    const char* const at = text.data() + i;
    const bool is_escape =
        *at == '%' && i + 2 < text.size() && std::from_chars(at + 1, at + 3, byte, 16).ptr == at + 3;
    out += is_escape ? static_cast<char>(byte) : *at;
    if (is_escape) i += 2;
  }
  return out;
}

// Boost.URL refuses what curl and Go tolerate. Release 1.81 also knows no IPv6 zones, cuts off a host name that
// begins like an IP address, and turns "%2F" into "/" when it resolves. So it sees only the scheme, the delimiters
// and the dots; all else is encoded once more, and parts_of decodes it.
std::optional<urls::url> parse_reference(std::string_view text) {
  if (std::ranges::any_of(text, is_control_byte)) return std::nullopt;  // a line break would change the request
  const std::size_t colon =
      text.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-.");
  const bool has_scheme = colon != std::string_view::npos && text[colon] == ':' && text.front() >= 'A';
  const std::size_t rest = has_scheme ? colon + 1 : 0;
  const std::string strict = std::string(text.substr(0, rest)) +
                             percent_encode_if(text.substr(rest, text.find('#') - rest),
                                               [](char c) { return c != '/' && c != '?' && c != '.'; });
  const auto parsed = urls::parse_uri_reference(strict);
  if (!parsed) return std::nullopt;
  return urls::url(*parsed);
}

bool read_authority(std::string_view authority, Url& url) {
  if (const std::size_t at = authority.rfind('@'); at != std::string_view::npos) {
    url.user = authority.substr(0, at);
    authority.remove_prefix(at + 1);
  }
  if (authority.ends_with(':') && !authority.ends_with("::")) authority.remove_suffix(1);  // an empty port
  const auto split = split_host_port(authority, port_of_scheme(url.tls));
  if (!split || split->port == 0) return false;
  url.port = split->port;
  url.host = split->host;
  if (!url.host.contains(':')) {
    url.host = percent_decode_leniently(url.host);
    if (url.host.find_first_of("%:") != std::string::npos) return false;
  } else if (const std::size_t zone = url.host.find("%25");
             zone != std::string::npos && zone + 3 < url.host.size()) {
    url.host.erase(zone + 1, 2);
  }
  return std::ranges::none_of(url.host, is_control_byte) && url.host.find_first_of(" /?#@[]") == std::string::npos;
}

// REQUIRES: its dot segments are resolved.
std::optional<Url> parts_of(const urls::url& whole) {
  Url url;
  url.tls = whole.scheme_id() == urls::scheme::https;
  if (!url.tls && whole.scheme_id() != urls::scheme::http) return std::nullopt;
  // Boost 1.81 decodes a path wrongly once it has removed dot segments.
  if (!read_authority(percent_decode_leniently(whole.encoded_authority()), url)) return std::nullopt;
  const std::string whole_path = percent_decode_leniently(whole.encoded_path());
  std::string_view path = whole_path;
  while (path.starts_with("/../") || path == "/..") path.remove_prefix(3);  // Boost.URL keeps those above the root
  url.target = path.empty() ? "/" : percent_encode_if(path, [](char c) { return c == ' ' || is_beyond_ascii(c); });
  if (whole.has_query()) url.target += "?" + percent_decode_leniently(whole.encoded_query());
  std::ranges::replace(url.target, ' ', '+');
  return url;
}

}  // namespace

std::string Url::credentials() const { return percent_decode_leniently(user) + (user.contains(':') ? "" : ":"); }

std::string Url::authority() const { return http::host_field(host, port == port_of_scheme(tls) ? 0 : port); }

std::string Url::text() const { return (tls ? "https://" : "http://") + authority() + target; }

bool is_same_server(const Url& from, const Url& to) {
  if (base::lower_case(from.host) != base::lower_case(to.host) || (from.tls && !to.tls)) return false;
  return from.port == to.port || (from.port == port_of_scheme(from.tls) && to.port == port_of_scheme(to.tls));
}

std::optional<Url> parse_url(std::string_view text) {
  auto whole = parse_reference(text);
  if (!whole || !whole->has_authority()) return std::nullopt;
  whole->normalize_path();
  return parts_of(*whole);
}

std::optional<Url> follow(const Url& from, std::string_view location) {
  while (location.starts_with("///")) location.remove_prefix(1);  // as curl does
  auto whole = parse_reference(from.text());
  const auto reference = parse_reference(percent_encode_if(location, is_beyond_ascii));
  if (location.empty() || !whole || !reference || !whole->resolve(*reference)) return std::nullopt;
  auto url = parts_of(*whole);
  if (url && !reference->has_authority()) url->host = from.host;  // with its zone
  if (url && url->user.empty() && is_same_server(from, *url)) url->user = from.user;
  return url;
}

}  // namespace hearsay::agent
