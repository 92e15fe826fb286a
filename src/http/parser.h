// Parses HTTP/1.1, and limits the sizes. Only parser.cc includes Beast's parsers, because their templates cost
// seconds of compile time in every file that includes them.
//
// In requests, it refuses what makes request smuggling possible. Beast refuses Content-Length beside
// Transfer-Encoding, several different lengths, and a bare CR or LF. We refuse transfer codings other than chunked,
// and folded lines. Fields that follow a chunked body are ignored.
//
// A target may contain the host: "GET http://HOST/v1/members". Handlers then get only the path as the target, and
// this host replaces the value of the Host field (RFC 9112 section 3.2.2).
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"

namespace hearsay::http {

struct ParserLimits {
  std::size_t header_bytes_max = 16u << 10;
  std::size_t body_bytes_max = 64u << 10;
};

// Why a request is refused. The connection is closed after the answer.
struct ParseError {
  unsigned status = 400;
  std::string code;
  std::string cause;
  std::string cure;
};

class RequestParser {
 public:
  // `larger_body` may allow a request a larger body than `limits` do. It is called if the body is too large, or
  // chunked, so that its size is unknown.
  using LargerBody = std::function<std::size_t(const Request& head)>;
  explicit RequestParser(const ParserLimits& limits, LargerBody larger_body = {});
  ~RequestParser();
  RequestParser(const RequestParser&) = delete;
  RequestParser& operator=(const RequestParser&) = delete;

  // Consumes bytes from the front of `input`, until the request is complete or more bytes are needed. Returns a
  // error if the request is refused.
  std::optional<ParseError> put(std::string& input);
  bool done() const;
  // True after the first byte of a request.
  bool started() const;
  // Returns true once, if the client has sent a valid head and waits for "100 Continue" before it sends the body.
  bool take_expectation();
  // REQUIRES: done(). Afterwards the parser is ready for the next request of the connection.
  Request take();

 private:
  struct Impl;
  ParserLimits limits_;
  LargerBody larger_body_;
  std::unique_ptr<Impl> impl_;
};

// For the client. The body can be read while it arrives. It accepts the heads that curl or Go accept, and skips
// interim responses. A head may have 10 MiB, but fields after its first 64 KiB are dropped, except for Location and
// those that delimit the body.
class ResponseParser {
 public:
  // `body_bytes_max` 0: no limit.
  explicit ResponseParser(std::size_t body_bytes_max, bool answers_head = false);
  ~ResponseParser();
  ResponseParser(const ResponseParser&) = delete;
  ResponseParser& operator=(const ResponseParser&) = delete;

  // Errors: refused, if the response is not valid HTTP, or too large.
  Result<void> put(std::string& input);
  // Call when the peer has closed the connection. Errors: refused, if the response is incomplete. If its
  // status has arrived, the head then counts as done.
  Result<void> put_end();
  bool head_done() const;
  bool done() const;
  // REQUIRES: head_done().
  Response head() const;
  // The part of the body that arrived since the last call.
  std::string take_body();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace hearsay::http
