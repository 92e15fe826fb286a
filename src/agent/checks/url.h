// The URL of an HTTP check, in its parts (RFC 3986). Like curl and Go, it accepts characters that should have been
// percent-encoded: "@" in a password; spaces, "|", "{" and non-ASCII bytes in a path or a query.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace hearsay::agent {

struct Url {
  bool tls = false;
  std::string user;  // as written: "name:password" or "name"; empty: none
  std::string host;  // without brackets
  std::uint16_t port = 0;
  std::string target;  // path and query, as they are sent: "/health?full=1"

  // "name:password", percent-decoded, for basic authentication. REQUIRES: there is a user.
  std::string credentials() const;
  // "web.example:8080", "[::1]"; without the port if it is that of the scheme.
  std::string authority() const;
  // Without the password.
  std::string text() const;
};

// Whether credentials for `from` may go to `to`. Another port may belong to another user, so the only change
// allowed is that from HTTP to HTTPS on their usual ports.
bool is_same_server(const Url& from, const Url& to);

// None: this is not an HTTP URL.
std::optional<Url> parse_url(std::string_view text);
// Where a redirect leads: `location` may be relative. The user is kept on the same server. None: nowhere.
std::optional<Url> follow(const Url& from, std::string_view location);

}  // namespace hearsay::agent
