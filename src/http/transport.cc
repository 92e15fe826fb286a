#include "http/transport.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>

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

void Transport::write(std::string_view bytes, Done done) {
  const auto buffer = asio::buffer(bytes.data(), bytes.size());
  if (tls_) return asio::async_write(tls_->stream, buffer, std::move(done));
  asio::async_write(socket_, buffer, std::move(done));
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
