// A connection of a check to a server, with or without TLS.
//
// Names are resolved in threads. "localhost" and IP addresses need none, so that checks of local services go on
// while no name server answers. The addresses of a name are tried one after the other.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "hearsay/time.h"

namespace hearsay::agent {

struct LineTarget {
  struct Tls {
    bool verify = true;
    std::string name;      // that the certificate is for; empty: the host
    std::string protocol;  // offered to the server (ALPN), such as "h2"; empty: none
  };
  std::string host;
  std::uint16_t port = 0;
  std::optional<Tls> tls{};
};

// Belongs to the loop's thread. The destructor closes the connection, and no call follows.
class Line {
 public:
  // `fault`: why it did not work; empty: it did.
  using Opened = std::function<void(const std::string& fault)>;
  // No bytes and no fault: the server has ended the connection.
  using Received = std::function<void(std::string_view bytes, const std::string& fault)>;

  // `within`: the time for all addresses. The caller limits the whole.
  Line(boost::asio::io_context& loop, LineTarget to, Duration within);
  ~Line();
  Line(const Line&) = delete;
  Line& operator=(const Line&) = delete;

  void open(Opened done);
  // REQUIRES: it is open. If sending fails, receiving tells why: the server may have answered before.
  void send(std::string_view bytes);
  // Waits for the next bytes, at most 16 KiB. REQUIRES: it is open, and nobody waits.
  void receive(Received done);
  // What it waits for, if it takes too long: "no answer", "no name server answers for web.example".
  std::string silence() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hearsay::agent
