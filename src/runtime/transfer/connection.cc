#include "runtime/transfer/connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <cstring>

#include "runtime/net/seal.h"

namespace hearsay::transfer {
namespace {

constexpr std::size_t kInBytes = 2 * Framing::kFrameBytesMax;
constexpr int kReceivesPerWake = 4;
// The system keeps little that is not sent yet, so that a request does not wait behind megabytes.
constexpr int kUnsentBytesMax = 128 << 10;
constexpr int kBulkTraffic = 0x20;  // DSCP CS1: routers may let everything else pass first
constexpr int kUnacknowledgedMaxMs = 30'000;

void set_option(int fd, int level, int name, int value) { ::setsockopt(fd, level, name, &value, sizeof value); }

Framing::Salt random_salt() {
  Framing::Salt salt{};
  net::fill_random(salt);
  return salt;
}

}  // namespace

Connection::Connection(asio::io_context& loop, engine::Secrets secrets, Aead& aead)
    : loop_(loop), socket_(loop), framing_(std::move(secrets), random_salt(), aead), in_(kInBytes) {}

void Connection::dial(const Address& bound, const Address& to) {
  const net::Family family = net::Family::of(bound);
  net::Fd fd(::socket(family.v6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.valid()) return end_soon(net::system_message(errno));
  if (!bound.is_unspecified()) {
    Address own = bound;
    own.port = 0;
    const net::SystemAddress from = net::to_system(own, family);
    set_option(fd.get(), IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
    if (::bind(fd.get(), from.get(), from.bytes) != 0) return end_soon(net::system_message(errno));
  }
  const net::SystemAddress peer = net::to_system(to, family);
  if (peer.bytes == 0) return end_soon("an IPv4 socket reaches no IPv6 address");
  if (::connect(fd.get(), peer.get(), peer.bytes) != 0 && errno != EINPROGRESS)
    return end_soon(net::system_message(errno));
  begin(std::move(fd));
}

void Connection::accept(net::Fd fd, ByteView first) {
  in_used_ = std::min(first.size(), in_.size());
  std::ranges::copy(first.first(in_used_), in_.begin());
  begin(std::move(fd));
  asio::post(loop_, [self = shared_from_this()] { self->take_messages(); });
}

void Connection::begin(net::Fd fd) {
  set_option(fd.get(), IPPROTO_TCP, TCP_NODELAY, 1);
  set_option(fd.get(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, kUnsentBytesMax);
  set_option(fd.get(), IPPROTO_TCP, TCP_USER_TIMEOUT, kUnacknowledgedMaxMs);
  set_option(fd.get(), SOL_SOCKET, SO_KEEPALIVE, 1);
  set_option(fd.get(), IPPROTO_TCP, TCP_KEEPIDLE, kUnacknowledgedMaxMs / 1000);
  set_option(fd.get(), IPPROTO_IP, IP_TOS, kBulkTraffic);
  set_option(fd.get(), IPPROTO_IPV6, IPV6_TCLASS, kBulkTraffic);
  boost::system::error_code error;
  socket_.assign(fd.get(), error);
  if (error) return end_soon(error.message());
  fd.release();
  framing_.write_preamble(out_);
  flush();
  wait_readable();
}

void Connection::send(const wire::FileMessage& message) {
  if (!framing_.write(message, out_)) return end_soon("OpenSSL cannot encrypt");
  if (std::holds_alternative<wire::FileData>(message) || std::exchange(flush_posted_, true)) return;
  asio::post(loop_, [self = shared_from_this()] {
    self->flush_posted_ = false;
    self->flush();
  });
}

void Connection::flush() {
  while (!waits_writable_ && socket_.is_open() && out_sent_ < out_.size()) {
    const ssize_t put = ::send(socket_.native_handle(), out_.data() + out_sent_, out_.size() - out_sent_,
                               MSG_DONTWAIT | MSG_NOSIGNAL);
    if (put >= 0) {
      out_sent_ += static_cast<std::size_t>(put);
    } else if (errno == EAGAIN) {
      waits_writable_ = true;
      socket_.async_wait(asio::posix::stream_descriptor::wait_write,
                         [self = shared_from_this()](const boost::system::error_code& /*error*/) {
                           self->waits_writable_ = false;
                           self->flush();
                           const auto handlers = self->handlers_;
                           if (handlers && !self->waits_writable_ && handlers->drained) handlers->drained();
                         });
    } else if (errno != EINTR) {
      end_soon(net::system_message(errno));
      break;
    }
  }
  if (waits_writable_) return;
  out_.clear();
  out_sent_ = 0;
}

void Connection::wait_readable() {
  if (!socket_.is_open()) return;
  socket_.async_wait(asio::posix::stream_descriptor::wait_read,
                     [self = shared_from_this()](const boost::system::error_code& /*error*/) { self->receive(); });
}

void Connection::receive() {
  for (int i = 0; i < kReceivesPerWake && socket_.is_open(); ++i) {
    const std::size_t room = in_.size() - in_used_;
    const ssize_t got = ::recv(socket_.native_handle(), in_.data() + in_used_, room, MSG_DONTWAIT);
    if (got == 0) return end("it has closed the connection", false);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) break;
    if (got < 0) return end(net::system_message(errno), false);
    in_used_ += static_cast<std::size_t>(got);
    if (!take_messages()) return;
    if (static_cast<std::size_t>(got) < room) break;
  }
  wait_readable();
}

bool Connection::take_messages() {
  std::size_t begin = 0;
  while (const auto handlers = handlers_) {
    const bool was_ready = framing_.is_ready();
    const auto taken = framing_.read(ByteView(in_).subspan(begin, in_used_ - begin));
    if (!taken) {
      end(wire::name_of(taken.error()), true);
      return false;
    }
    if (taken->bytes == 0) break;
    begin += taken->bytes;
    if (framing_.write_new_key(out_)) flush();
    if (!was_ready && framing_.is_ready() && handlers->ready) handlers->ready();
    if (taken->message) handlers->message(*taken->message);
  }
  in_used_ -= begin;
  std::memmove(in_.data(), in_.data() + begin, in_used_);
  return handlers_ != nullptr;
}

void Connection::close() {
  handlers_.reset();
  flush();
  boost::system::error_code ignored;
  socket_.close(ignored);
}

void Connection::end(const std::string& why, bool broken) {
  const auto handlers = handlers_;
  close();
  if (handlers) handlers->closed(why, broken);
}

void Connection::end_soon(std::string why) {
  asio::post(loop_, [self = shared_from_this(), why = std::move(why)] {
    if (self->framing_.is_ready()) self->receive();  // the peer's last message may say that a piece was wrong
    self->end(why, false);
  });
}

}  // namespace hearsay::transfer
