#include "agent/access/access.h"

#include <openssl/crypto.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "agent/access/token.h"
#include "agent/config/config.h"

namespace hearsay::agent {
namespace {

// In a container, all users that it does not know have this id. So it does not identify anybody.
constexpr unsigned kOverflowUser = 65534;

// Takes the same time for every guess of this length, so that the time does not tell how much of it is right.
bool is_same(std::string_view given, std::string_view token) {
  return !token.empty() && given.size() == token.size() &&
         CRYPTO_memcmp(given.data(), token.data(), token.size()) == 0;
}

}  // namespace

// The case of the first word does not matter (RFC 9110 section 11.1).
std::string_view bearer_token_of(const http::Request& request) {
  static constexpr std::string_view kBearer = "bearer";
  const auto field = request.field("authorization").value_or("");
  const std::size_t space = std::min(field.find(' '), field.size());
  const bool is_bearer = std::ranges::equal(field.substr(0, space), kBearer, [](char given, char letter) {
    return given == letter || given == letter - 'a' + 'A';
  });
  return is_bearer ? field.substr(std::min(field.find_first_not_of(' ', space), field.size())) : std::string_view();
}

Result<Access> Access::open(const AgentConfig& config) {
  auto look = read_token(config.http_read_token_file);
  if (!look) return Failure(look.error());
  auto change = read_token(config.http_write_token_file);
  if (!change) return Failure(change.error());
  Access access;
  access.read_token_ = *std::move(look);
  access.write_token_ = *std::move(change);
  return access;
}

Result<Access> Access::open_again(const AgentConfig& config) {
  for (const std::string& path : {config.http_read_token_file, config.http_write_token_file}) {
    if (std::error_code ignored; std::filesystem::is_fifo(path, ignored))
      return fail(Errc::io, path + " is a pipe, and can be read only once", "keep the token in a file");
  }
  return open(config);
}

bool Access::is_token(std::string_view text) const {
  return is_same(text, read_token_) || is_same(text, write_token_);
}

Access Access::with_roles(std::vector<Role> roles, std::map<std::string, std::string> created,
                          Refusals& refusals) const {
  Access out = *this;
  out.roles_ = std::move(roles);
  out.created_ = std::move(created);
  out.refusals_ = &refusals;
  return out;
}

Result<Grants> Access::roles_of_token(std::string_view token) const {
  Grants grants;
  if (token.empty()) return grants;
  const std::string hash = hash_of_token(token);
  const auto created = created_.find(hash);
  for (const Role& role : roles_) {
    if (role.token_hashes.contains(hash) || (created != created_.end() && created->second == role.name))
      grants.add(role);
  }
  if (!grants.roles.empty() || !is_created_token(token)) return grants;
  if (created != created_.end()) {
    return fail(Errc::refused, "the token's role " + created->second + " is no longer in the agent's configuration",
                "add its [[access_role]] again, or create another token");
  }
  return fail(Errc::refused,
              "this agent does not know the token: it was revoked, is mistyped, or was created on another agent",
              "`hearsay token list` shows this agent's tokens, or why it cannot read them");
}

Grants Access::roles_of_user(std::optional<unsigned> user) const {
  Grants grants;
  for (const Role& role : roles_) {
    if (user && *user != kOverflowUser && role.user_ids.contains(*user)) grants.add(role);
  }
  return grants;
}

Result<Grants> Access::grants_of(const http::Request& request, const FindUser& find_user) const {
  const std::string_view token = bearer_token_of(request);
  if (is_same(token, write_token_)) return Grants{.write = {Scope{}}};
  const std::string_view other = is_same(token, read_token_) ? "" : token;
  auto grants = roles_of_token(other);
  if (!grants) return grants;
  // An unknown token may have had a role. Without roles it is skipped, as released versions did.
  if (grants->roles.empty() && (other.empty() || roles_.empty())) {
    const auto user = find_user();
    if (user && (*user == 0 || (*user == ::geteuid() && *user != kOverflowUser))) return Grants{.write = {Scope{}}};
    grants = roles_of_user(user);
  }
  if (read_token_.empty() || is_same(token, read_token_)) grants->read = {Scope{}};
  return grants;
}

std::string Access::token_id(const http::Request& request) {
  return is_created_token(bearer_token_of(request)) ? id_of_token(bearer_token_of(request)) : "";
}

bool Access::reads_everything(const http::Request& request) const {
  const std::string_view token = bearer_token_of(request);
  return read_token_.empty() ? !is_created_token(token) : is_same(token, read_token_);
}

Needs Access::needs_of(Mode mode, const http::Request& request, const FindUser& find_user,
                       const std::function<Needs()>& in_detail) const {
  if (roles_.empty() || (mode == Mode::read && reads_everything(request))) return {Need{mode}};
  const auto grants = grants_of(request, find_user);
  return grants && !grants->roles.empty() ? in_detail() : Needs{Need{mode}};
}

std::optional<http::Response> Access::refuses(const Needs& needs, const http::Request& request,
                                              const FindUser& find_user) const {
  const bool only_reads = std::ranges::all_of(needs, [](const Need& need) { return need.mode == Mode::read; });
  if (only_reads && reads_everything(request)) return std::nullopt;
  const bool is_check = request.field(http::kOnBehalfField).has_value();
  if (is_check && !only_reads &&
      (request.method == "GET" || request.path.starts_with("/v1/keys") || request.path == "/v1/tokens")) {
    return http::error_response(403, "refused", "a health check may not read secrets, because its output is public",
                                "check another URL");
  }
  const auto grants = grants_of(request, find_user);
  const auto error = grants ? grants->refusal(needs) : grants.error();
  if (!error) return std::nullopt;
  if (!grants || !grants->roles.empty()) return http::error_response(403, "refused", error->cause, error->cure);

  const std::string_view token = bearer_token_of(request);
  if (!roles_.empty() && !token.empty() && !is_token(token)) {
    return http::error_response(403, "refused", "this agent does not know the token",
                                "send a valid one, or none to have the permissions of your user");
  }
  const auto user = find_user();
  const char* what = only_reads ? "look at this" : "do this";
  if (token.empty() && is_check) {
    return http::error_response(403, "refused", "a health check may not " + std::string(what) + " without a token",
                                "send a token in the check's header; a redirect to another port drops it");
  }
  return http::error_response(
      403, "refused",
      !token.empty() ? "the token is not one with which you may " + std::string(what)
      : user == kOverflowUser
          ? "user 65534 may not " + std::string(what) +
                " here, even if the agent is that user: containers map all unknown users to that ID"
      : user ? "user " + std::to_string(*user) + " may not " + what + " here"
             : "a client on another machine may not " + std::string(what) + " without a token",
      std::string("ask as the agent's own user or as root on its machine, or with the token of a role or of ") +
          (only_reads ? "http_read_token_file" : "http_write_token_file") +
          " (--token-file FILE, or \"Authorization: Bearer TOKEN\")");
}

}  // namespace hearsay::agent
