#include "http/transport.h"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <utility>

namespace hearsay::http {
namespace asio = boost::asio;

struct Transport::Tls {
  Tls(Socket& socket, const Certificate& shown) : certificate(shown), stream(socket, SSL_new(shown.context())) {}
  Certificate certificate;
  asio::ssl::stream<Socket&> stream;
};

Transport::Transport(Socket socket) : socket_(std::move(socket)) {}
Transport::~Transport() = default;

void Transport::accept_tls(const Certificate& certificate, std::string_view first, Done done) {
  // Each record is written by itself, and must not wait for the ack of the one before.
  boost::system::error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay(true), ignored);
  tls_ = std::make_unique<Tls>(socket_, certificate);
  tls_->stream.async_handshake(asio::ssl::stream_base::server, asio::buffer(first.data(), first.size()),
                               std::move(done));
}

const Certificate* Transport::certificate() const { return tls_ ? &tls_->certificate : nullptr; }

void Transport::read_some(std::span<char> to, Done done) {
  const auto buffer = asio::buffer(to.data(), to.size());
  if (tls_) return tls_->stream.async_read_some(buffer, std::move(done));
  socket_.async_read_some(buffer, std::move(done));
}

void Transport::write(const Piece& piece, Done done) {
  std::array<asio::const_buffer, std::tuple_size_v<Piece>> buffers;
  for (std::size_t i = 0; i < piece.size(); ++i) buffers[i] = {piece[i].data(), piece[i].size()};
  if (tls_) return asio::async_write(tls_->stream, buffers, std::move(done));
  asio::async_write(socket_, buffers, std::move(done));
}

void Transport::expect_pieces() {
  if (std::exchange(expects_pieces_, true)) return;
  // Both fail on a Unix socket, which needs neither.
  const int yes = 1;
  const int unsent_max = 2 * kPieceBytes;
  ::setsockopt(descriptor(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  ::setsockopt(descriptor(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_max, sizeof unsent_max);
}

int Transport::untaken_bytes() {
  int bytes = 0;
  return ::ioctl(descriptor(), SIOCOUTQ, &bytes) == 0 ? bytes : 0;
}

void Transport::send_and_close(std::string_view bytes) {
  if (tls_) return;
  // With unread input, closing would reset the connection.
  char request[4096];
  [[maybe_unused]] const auto dropped = ::recv(descriptor(), request, sizeof request, MSG_DONTWAIT);
  ::send(descriptor(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

void Transport::end_sending(std::function<void()> done) {
  auto shut_down = [this, done = std::move(done)](boost::system::error_code ignored) {
    // The client may still be sending, and that must stay readable.
    if (tls_) SSL_set_shutdown(tls_->stream.native_handle(), SSL_SENT_SHUTDOWN);
    socket_.shutdown(Socket::shutdown_send, ignored);
    done();
  };
  if (!tls_) return shut_down({});
  // Sends our close_notify without waiting for that of the client.
  SSL_set_shutdown(tls_->stream.native_handle(), SSL_RECEIVED_SHUTDOWN);
  tls_->stream.async_shutdown(std::move(shut_down));
}

void Transport::close() {
  boost::system::error_code ignored;
  socket_.close(ignored);
}

}  // namespace hearsay::http
