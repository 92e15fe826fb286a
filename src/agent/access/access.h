// Who may do what over HTTP.
//
// Everybody who can reach the interface may read, unless a token protects it. Changes need the rights of the
// agent's own user. That user and root have them on this machine without a token; others need a token, and
// so does whatever an agent fetches for somebody else (http::kOnBehalfField).
// A role gives a token or a user some of these rights. docs/decisions/0033 and 0069 have the reasons.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "agent/access/refusals.h"
#include "agent/access/role.h"
#include "hearsay/result.h"
#include "http/message.h"

namespace hearsay::agent {

struct AgentConfig;

// The token of "Authorization: Bearer TOKEN". Empty: there is none.
std::string_view bearer_token_of(const http::Request& request);

class Access {
 public:
  // Reads the files that the configuration names. Errors: io, invalid_argument (a file contains no token).
  static Result<Access> open(const AgentConfig& config);
  // The same for a reload. Refuses pipes, which can be read only once.
  static Result<Access> open_again(const AgentConfig& config);

  // `created`: the role of each created token, by its hash. `refusals` must outlive all copies.
  Access with_roles(std::vector<Role> roles, std::map<std::string, std::string> created, Refusals& refusals) const;

  // http::Exchange::user. It is only called if necessary.
  using FindUser = std::function<std::optional<unsigned>()>;
  // What a request needs. `in_detail` is only called for a caller with a role: all others have all or nothing.
  Needs needs_of(Mode mode, const http::Request& request, const FindUser& find_user,
                 const std::function<Needs()>& in_detail) const;
  // None: the caller has all that is needed.
  std::optional<http::Response> refuses(const Needs& needs, const http::Request& request,
                                        const FindUser& find_user) const;
  void note_refusal(const std::string& cause) const {
    if (refusals_ != nullptr) refusals_->add(roles_.empty() ? "" : cause);
  }

  // Errors of both: refused, for a created token that is not valid. Its caller does not fall back to the rights of
  // its user, so revoking a token never gives anybody more.
  Result<Grants> grants_of(const http::Request& request, const FindUser& find_user) const;
  Result<Grants> roles_of_token(std::string_view token) const;
  Grants roles_of_user(std::optional<unsigned> user) const;
  // Empty: the request has no created token.
  static std::string token_id(const http::Request& request);
  // Whether it is in one of the two token files.
  bool is_token(std::string_view text) const;
  bool protects_reads() const { return !read_token_.empty(); }
  bool operator==(const Access&) const = default;

 private:
  // Decided without asking for the user.
  bool reads_everything(const http::Request& request) const;

  std::vector<Role> roles_;
  std::map<std::string, std::string> created_;
  Refusals* refusals_ = nullptr;
  std::string read_token_;  // empty: there is none
  std::string write_token_;
};

}  // namespace hearsay::agent
