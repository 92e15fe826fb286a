// The HTTP/1.1 client: one request and its response, on a connection of their own. Health checks run it on the
// agent's loop. http::Client runs it on a private one, for callers that may block.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "http/client_stream.h"
#include "http/message.h"
#include "http/parser.h"

namespace hearsay::http {

// Adds Connection, Content-Length and, unless `fields` has one, User-Agent. REQUIRES: no line breaks but in `body`.
std::string encode_request(std::string_view method, std::string_view target, const Fields& fields,
                           std::string_view body);
// The value of the Host field: "web.example:8080", "[::1]". Port 0 is left out.
std::string host_field(std::string_view host, std::uint16_t port);

// Belongs to the loop's thread. It has no deadline: its owner destroys it, and no callback follows.
class RoundTrip {
 public:
  // `request` comes from encode_request. `body_bytes_max` 0: no limit.
  RoundTrip(boost::asio::io_context& loop, Destination to, Duration within, std::string_view request,
            std::size_t body_bytes_max);

  // `progress` is called whenever more of the response has arrived, and at the end. It may destroy this object.
  void start(const std::function<void()>& progress);

  ResponseParser& response() { return response_; }
  const ResponseParser& response() const { return response_; }
  // None: it is still running. Errors: those of ClientStream and ResponseParser.
  const std::optional<Result<void>>& outcome() const { return outcome_; }
  ClientStream& stream() { return stream_; }
  const ClientStream& stream() const { return stream_; }

 private:
  ClientStream stream_;
  ResponseParser response_;
  std::string input_;
  std::optional<Result<void>> outcome_;
};

}  // namespace hearsay::http
