// A connection to a server, on an event loop: over TCP or a Unix socket, with or without TLS.
//
// Names are resolved in threads. "localhost" and IP addresses need none, so that checks of local services continue
// while no name server answers. The addresses of a name are tried one after the other. A stream that waits holds no
// buffer, because thousands of checks may hang at once.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "hearsay/time.h"
#include "http/tls_client.h"

namespace hearsay::http {

struct Destination {
  std::string host;  // empty: a Unix socket
  std::uint16_t port = 0;
  std::string path{};               // of the Unix socket
  std::optional<TlsOptions> tls{};  // none: plaintext
};

// Belongs to the loop's thread. It has no deadline: its owner closes or destroys it, and no callback follows. A
// callback may do that, too.
class ClientStream {
 public:
  enum class Stage : std::uint8_t { resolving, connecting, securing, open };
  struct Callbacks {
    std::function<void()> opened;
    std::function<void(std::string_view bytes)> received;
    // Success: the server has closed the connection. Errors: invalid_config (TLS), invalid_argument, unreachable.
    std::function<void(const Result<void>& how)> ended;
  };

  // `within` is shared among the addresses of the host.
  ClientStream(boost::asio::io_context& loop, Destination to, Duration within);
  ~ClientStream();
  ClientStream(const ClientStream&) = delete;
  ClientStream& operator=(const ClientStream&) = delete;

  // Called once. `ended` may be called before it returns.
  void open(Callbacks callbacks);
  // The bytes wait until the stream is open. A failure is not reported, because the server may have answered before
  // it read everything.
  void send(std::string_view bytes);
  void close();

  // How far it has come.
  Stage stage() const;
  // What it waits for, if it takes too long: "no answer", "no name server answers for web.example".
  std::string silence() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hearsay::http
