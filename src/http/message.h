// HTTP requests and responses, independent of any library, and the one format of all errors.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hearsay/result.h"

namespace hearsay::http {

using Fields = std::vector<std::pair<std::string, std::string>>;

// The header field of a request that an agent sends for somebody else, such as a health check. A server gives no
// rights to the user behind its connection. Only its presence counts, so no further field can undo it.
inline constexpr char kOnBehalfField[] = "hearsay-on-behalf";

struct Request {
  std::string method;  // as sent: "GET"
  std::string target;  // as sent: "/v1/members?status=alive"
  std::string path;    // percent-decoded, without the query
  Fields query;        // percent-decoded, in order
  Fields fields;       // header fields; the names in lower case
  std::string body;
  bool http_1_0 = false;
  bool keep_alive = true;

  // The first header field with this name, in lower case.
  std::optional<std::string_view> field(std::string_view name) const;
  // The first query parameter with this name.
  std::optional<std::string_view> parameter(std::string_view name) const;
  std::size_t count_of(std::string_view field_name) const;
};

struct Response {
  unsigned status = 200;
  std::string type = "application/json";
  std::string body;
  Fields fields;  // in addition to Content-Type, Content-Length and Connection
  // More of the body, after `body`. Many responses can share these parts, so that a large answer is in memory once.
  std::vector<std::shared_ptr<const std::string>> parts{};
};

const char* reason_of(unsigned status);

// {"error":{"code":..,"cause":..,"cure":..}}
Response error_response(unsigned status, std::string_view code, std::string_view cause, std::string_view cure);
// The same from an Error, with the status for its code.
Response error_response(const Error& error);

// The head of a response, up to and including the empty line. Without `length`, there is no Content-Length.
std::string encode_head(const Response& response, std::optional<std::size_t> length, bool keep_alive);

// Splits a target into path and query, and percent-decodes both. False: it does not begin with "/", a percent sign
// is not followed by two hex digits, or it contains a NUL.
bool split_target(std::string_view target, std::string& path, Fields& query);

// Percent-encodes one component: everything except unreserved characters.
std::string percent_encode(std::string_view text);

}  // namespace hearsay::http
