// The URL of an HTTP check, in its parts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace hearsay::agent {

struct Url {
  bool tls = false;
  std::string user;  // "name:password"; empty: none
  std::string host;  // without brackets
  std::uint16_t port = 0;
  std::string target;  // path and query: "/health?full=1"

  // "web.example:8080", "[::1]"; without the port if it is that of the scheme.
  std::string authority() const;
  // Without the password.
  std::string text() const;
};

// Whether credentials for `from` may go to `to`. Another port may belong to another user, so the only change
// allowed is that from HTTP to HTTPS on their usual ports.
bool is_same_server(const Url& from, const Url& to);

// None: this is no URL of HTTP.
std::optional<Url> parse_url(std::string_view text);
// Where a redirect leads: `location` may be relative. None: nowhere.
std::optional<Url> follow(const Url& from, std::string_view location);

}  // namespace hearsay::agent
