// Who may do what over HTTP.
//
// Everybody who can reach the interface may read, unless a token protects it. Changes need the rights of the
// agent's own user. That user and root have them on this machine without a token; others need a token, and
// so does whatever an agent fetches for somebody else (http::kOnBehalfField).
// docs/decisions/0033 has the reasons.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "api/permission.h"
#include "hearsay/result.h"
#include "http/message.h"

namespace hearsay::agent {

struct AgentConfig;

using api::Permission;

// For Consul's API: read for GET, write for all other methods.
Permission permission_of_method(const http::Request& request);

class Access {
 public:
  // Reads the files that the configuration names. Errors: io, invalid_argument (a file contains no token).
  static Result<Access> open(const AgentConfig& config);
  // The same for a reload. Refuses pipes, which can be read only once.
  static Result<Access> open_again(const AgentConfig& config);

  // The refusal for a caller without this permission; none: the caller has it. `find_user` is http::Exchange::user,
  // and is only called if necessary.
  using FindUser = std::function<std::optional<unsigned>()>;
  std::optional<http::Response> refuses(Permission needed, const http::Request& request,
                                        const FindUser& find_user) const;
  bool is_token(std::string_view text) const;
  bool operator==(const Access&) const = default;

 private:
  std::string read_token_;  // empty: there is none
  std::string write_token_;
};

}  // namespace hearsay::agent
