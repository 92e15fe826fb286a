#include "agent/api/access.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <string_view>

#include "agent/config/config.h"
#include "runtime/disk/file.h"

namespace hearsay::agent {
namespace {

constexpr std::size_t kTokenBytesMin = 16;
constexpr std::size_t kTokenBytesMax = 512;

Result<std::string> read_token(const std::string& path) {
  if (path.empty()) return std::string();
  auto text = disk::read_text_file(path);
  if (!text) return text;
  while (!text->empty() && (text->back() == '\n' || text->back() == '\r')) text->pop_back();
  const bool plain = std::ranges::all_of(*text, [](char c) { return c > ' ' && c <= '~'; });
  if (!plain || text->size() < kTokenBytesMin || text->size() > kTokenBytesMax) {
    return fail(Errc::invalid_argument, "what " + path + " holds is not a token",
                "a token is one word of 16 to 512 letters and digits: `hearsay keygen > " + path + "` makes one");
  }
  return text;
}

// Takes the same time for every guess of this length, so that the time does not tell how much of it is right.
bool is_same(std::string_view given, std::string_view token) {
  if (token.empty() || given.size() != token.size()) return false;
  unsigned difference = 0;
  for (std::size_t i = 0; i < token.size(); ++i) {
    difference |=
        static_cast<unsigned>(static_cast<unsigned char>(given[i]) ^ static_cast<unsigned char>(token[i]));
  }
  return difference == 0;
}

// The token of "Bearer TOKEN". The case of the first word does not matter (RFC 9110 section 11.1).
std::string_view token_of(const http::Request& request) {
  static constexpr std::string_view kBearer = "bearer";
  const auto field = request.field("authorization").value_or("");
  const std::size_t space = std::min(field.find(' '), field.size());
  const bool is_bearer = std::ranges::equal(field.substr(0, space), kBearer, [](char given, char letter) {
    return given == letter || given == letter - 'a' + 'A';
  });
  return is_bearer ? field.substr(std::min(field.find_first_not_of(' ', space), field.size())) : std::string_view();
}

}  // namespace

Permission permission_of_method(const http::Request& request) {
  return request.method == "GET" ? Permission::read : Permission::write;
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

std::optional<http::Response> Access::refuses(Permission needed, const http::Request& request,
                                              const FindUser& find_user) const {
  if (needed == Permission::read && read_token_.empty()) return std::nullopt;
  const bool is_check = request.field(http::kOnBehalfField).has_value();
  if (is_check && needed == Permission::write &&
      (request.method == "GET" || request.path.starts_with("/v1/keys"))) {
    return http::error_response(403, "refused", "a health check may not read secrets, because its output is public",
                                "check another URL");
  }
  const std::string_view token = token_of(request);
  if (is_same(token, write_token_)) return std::nullopt;
  if (needed == Permission::read && is_same(token, read_token_)) return std::nullopt;
  const auto user = find_user();
  // In a container, all users that it does not know have this id. So it does not identify anybody.
  constexpr unsigned kOverflowUser = 65534;
  if (user && (*user == 0 || (*user == ::geteuid() && *user != kOverflowUser))) return std::nullopt;
  const char* what = needed == Permission::read ? "look at this" : "do this";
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
      std::string("ask as the agent's own user or as root on its machine, or with the token of ") +
          (needed == Permission::read ? "http_read_token_file" : "http_write_token_file") +
          " (--token-file FILE, or \"Authorization: Bearer TOKEN\")");
}

}  // namespace hearsay::agent
