// The socket of a server's connection, with or without TLS. Private to src/http.
//
// One read and one write may be in progress at a time. Their callbacks must keep this object alive.
#pragma once

#include <boost/asio/generic/stream_protocol.hpp>
#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "http/certificate.h"
#include "http/output.h"

namespace hearsay::http {

// Whether these first bytes of a client begin a TLS handshake.
inline bool begins_tls(std::string_view bytes) { return bytes.starts_with('\x16'); }

class Transport {
 public:
  using Socket = boost::asio::generic::stream_protocol::socket;
  using Done = std::function<void(const boost::system::error_code& error, std::size_t bytes)>;

  explicit Transport(Socket socket);
  ~Transport();
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;

  // Makes the handshake, whose `first` bytes were read already. Afterwards everything is encrypted.
  void accept_tls(const Certificate& certificate, std::string_view first, Done done);
  // The certificate that the client has seen; null: plaintext.
  const Certificate* certificate() const;

  void read_some(std::span<char> to, Done done);
  void write(const Piece& piece, Done done);
  // Call before an answer of several pieces. Keeps the kernel from delaying them, or from taking megabytes.
  void expect_pieces();
  // How many written bytes the client has not yet taken from the kernel; 0 if the system does not say.
  int untaken_bytes();
  // Writes a few last bytes if that needs neither waiting nor TLS.
  void send_and_close(std::string_view bytes);
  // Tells the client that nothing follows. It counts as a write.
  void end_sending(std::function<void()> done);
  void close();
  int descriptor() { return socket_.native_handle(); }

 private:
  struct Tls;
  Socket socket_;
  std::unique_ptr<Tls> tls_;  // null: plaintext
  bool expects_pieces_ = false;
};

}  // namespace hearsay::http
