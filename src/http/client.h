// A blocking HTTP/1.1 client with deadlines, for the command line and for threads that may wait. Each call runs a
// RoundTrip on a private loop: over TCP, with or without TLS, or over a Unix socket.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "hearsay/result.h"
#include "http/message.h"
#include "http/tls.h"

namespace hearsay::http {

// Where a server listens: "HOST:PORT", "unix:PATH", or either after "http://"; with TLS "https://HOST:PORT".
struct Endpoint {
  std::string host;  // empty: a Unix socket
  std::uint16_t port = 0;
  std::string path;               // of the Unix socket
  std::string who = "agent";      // what the server is called in errors
  std::optional<TlsFiles> tls{};  // none: plaintext
};
bool is_https(std::string_view text);
// `tls` is used after "https://". Errors: invalid_argument.
Result<Endpoint> parse_endpoint(std::string_view text, std::uint16_t default_port, const TlsFiles& tls = {});
std::string to_string(const Endpoint& endpoint);

struct Call {
  std::string method = "GET";
  std::string target = "/";
  std::string body;  // sent as application/json when not empty
  std::chrono::milliseconds timeout{10'000};
  std::size_t answer_bytes_max = 64u << 20;
  Fields fields{};  // further header fields
};

class Client {
 public:
  // `token` is sent with each call; empty: none.
  explicit Client(Endpoint endpoint, std::string token = {})
      : endpoint_(std::move(endpoint)), token_(std::move(token)) {}

  // Any status is a success here. Errors: unreachable (nobody listens), timed_out, refused (not HTTP), io,
  // invalid_config (TLS fails, and waiting does not help).
  Result<Response> call(const Call& call) const;

  // One server-sent event. Comments are skipped.
  struct Event {
    std::string name;
    std::string data;
  };
  // Reads a stream of events. Succeeds when `on_event` returns false, or `cancel_fd` becomes readable. Errors:
  // unreachable (the stream has ended), timed_out (nothing came for `silence_max`), or the server's own error. The
  // stream must begin within the call's timeout; then `on_open` is called once.
  Result<void> events(const Call& call, std::chrono::milliseconds silence_max, int cancel_fd,
                      const std::function<void()>& on_open, const std::function<bool(const Event&)>& on_event,
                      const std::function<void(const Response&)>& on_head = nullptr) const;

 private:
  std::string encode(const Call& call, std::string_view accept) const;

  Endpoint endpoint_;
  std::string token_;
};

// Splits the bytes of an event stream into events. Drops lines over 2 MiB.
class EventReader {
 public:
  void put(std::string_view bytes, const std::function<bool(const Client::Event&)>& on_event);
  bool stopped() const { return stopped_; }

 private:
  void on_line(std::string_view line, const std::function<bool(const Client::Event&)>& on_event);
  std::string rest_;
  Client::Event event_;
  bool stopped_ = false;
};

// Reads the error from a response with a status of 400 or more.
Error error_of(const Response& response);

}  // namespace hearsay::http
