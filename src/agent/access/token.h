// The text of tokens: those in files, and those that an agent creates.
#pragma once

#include <string>
#include <string_view>

#include "hearsay/result.h"

namespace hearsay::agent {

// A created token is "hst1-", an ID of 8 hex digits, "-", and a secret of 64 hex digits. Errors: io.
Result<std::string> make_token();
// Also if it is cut or mistyped after its beginning.
inline bool is_created_token(std::string_view text) { return text.starts_with("hst1-"); }
// REQUIRES: is_created_token
inline std::string id_of_token(std::string_view token) { return std::string(token.substr(5, 8)); }
// SHA-256 in hex. Tokens are looked up by it, so the time of a lookup tells nothing about them.
std::string hash_of_token(std::string_view token);

// Empty if the path is. Errors: io, invalid_argument (the file contains no token).
Result<std::string> read_token(const std::string& path);

}  // namespace hearsay::agent
