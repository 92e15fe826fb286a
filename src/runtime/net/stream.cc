#include "runtime/net/stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>

#include <boost/asio/post.hpp>
#include <cerrno>
#include <utility>

#include "runtime/net/read_buffer.h"

namespace hearsay::net {

Stream::Stream(asio::io_context& loop, StreamOwner& owner, StreamId id, Address peer, Duration close_max)
    : loop_(loop), owner_(&owner), id_(id), peer_(peer), close_max_(close_max), socket_(loop), timer_(loop) {}

void Stream::adopt(Fd fd) {
  // Requests and answers are written whole. Nagle's algorithm would only delay them.
  const int on = 1;
  ::setsockopt(fd.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  boost::system::error_code error;
  socket_.assign(fd.get(), error);
  if (!error) fd.release();
}

void Stream::connect(const Address& own, const Family& family, Duration within) {
  Fd fd(::socket(family.v6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.valid()) return fail_soon("no socket: " + system_message(errno), NetFault::own);
  if (own.valid() && !own.is_unspecified()) {
    // The system chooses the port at connect, so that it must be unique only for this peer.
    const int on = 1;
    ::setsockopt(fd.get(), IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
    Address source = own;
    source.port = 0;
    const SystemAddress from = to_system(source, family);
    if (from.bytes == 0 || ::bind(fd.get(), from.get(), from.bytes) != 0) {
      return fail_soon("cannot dial from " + ip_to_string(own) + ": " + system_message(errno), NetFault::own);
    }
  }
  const SystemAddress to = to_system(peer_, family);
  if (to.bytes == 0) return fail_soon("an IPv4 socket reaches no IPv6 address", NetFault::own);
  keep_messages(fd.get(), true);
  const int said = ::connect(fd.get(), to.get(), to.bytes) == 0 ? 0 : errno;
  if (said != 0 && said != EINPROGRESS) return fail_soon(system_message(said), classify_errno(said, Said::at_once));
  adopt(std::move(fd));
  if (!socket_.is_open()) return fail_soon("the event loop takes no more sockets", NetFault::own);

  timer_.expires_after(std::max(within, Duration::zero()));
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& error) {
    if (error || self->state_ != State::connecting) return;
    // If our process was paused, the answer may have come in time although the deadline has passed.
    if (self->is_answered()) return self->finish_connect();
    self->fail_soon("no answer in time", NetFault::unreachable);
  });
  socket_.async_wait(asio::posix::stream_descriptor::wait_write,
                     [self = shared_from_this()](const boost::system::error_code& error) {
                       if (!error && self->state_ == State::connecting) self->finish_connect();
                     });
}

bool Stream::is_answered() {
  pollfd socket{socket_.native_handle(), POLLOUT, 0};
  return ::poll(&socket, 1, 0) == 1;
}

void Stream::finish_connect() {
  int error = 0;
  socklen_t bytes = sizeof error;
  ::getsockopt(socket_.native_handle(), SOL_SOCKET, SO_ERROR, &error, &bytes);
  if (error == ECONNRESET || error == EPIPE) {
    // The connection was open. What the owner hears must not depend on how soon this process has looked.
    early_reset_ = system_message(error);
  } else if (error != 0) {
    // A machine refuses a connection with a reset. An ICMP message comes from a firewall, which says nothing about
    // the machine's processes.
    const bool firewall = ::recv(socket_.native_handle(), nullptr, 0, MSG_ERRQUEUE | MSG_DONTWAIT) >= 0;
    const NetFault reason = classify_errno(error, Said::later);
    return fail_soon(system_message(error),
                     firewall && reason == NetFault::refused ? NetFault::unreachable : reason);
  }
  keep_messages(socket_.native_handle(), false);  // otherwise an ICMP message would end a working connection
  timer_.cancel();
  state_ = State::open;
  wait_readable();
  if (owner_ != nullptr) owner_->on_opened(*this);
}

// Calls the owner later, because it may still be in the call that opens this stream.
void Stream::fail_soon(std::string why, NetFault error) {
  shut();
  asio::post(loop_, [self = shared_from_this(), why = std::move(why), error]() mutable {
    if (self->owner_ != nullptr) self->owner_->on_failed(*self, std::move(why), error);
  });
}

void Stream::accept(Fd fd, const Divert* divert) {
  divert_ = divert;
  adopt(std::move(fd));
  state_ = State::open;
  wait_readable();  // also notices if the loop could not register the socket
}

void Stream::wait_readable() {
  if (waits_readable_ || (state_ != State::open && state_ != State::draining)) return;
  waits_readable_ = true;
  socket_.async_wait(asio::posix::stream_descriptor::wait_read,
                     [self = shared_from_this()](const boost::system::error_code& error) {
                       self->waits_readable_ = false;
                       if (error == asio::error::operation_aborted || self->state_ == State::gone) return;
                       if (error) return self->end_by_peer(error.message());
                       self->read_available();
                       self->wait_readable();
                     });
}

void Stream::read_available() {
  const auto self = shared_from_this();  // the owner may release us during a callback
  if (state_ == State::connecting && is_answered()) finish_connect();
  const ReadBuffer buffer;
  for (std::size_t reads = 0; reads < kReadsPerWake; ++reads) {
    if (state_ != State::open && state_ != State::draining) return;
    const ssize_t got = ::recv(socket_.native_handle(), buffer.data(), kReadBytes, MSG_DONTWAIT);
    if (got == 0) return end_by_peer(early_reset_);
    if (got < 0) {
      if (errno == EINTR) continue;
      if (errno != EAGAIN && errno != EWOULDBLOCK) return end_by_peer(system_message(errno));
      return broken_.empty() ? void() : end_by_peer(broken_);
    }
    const auto bytes = static_cast<std::size_t>(got);
    if (state_ == State::draining) {
      discarded_ += bytes;
      if (discarded_ > kDiscardMax) return end_by_peer("talks on");
    } else if (owner_ != nullptr) {
      const ByteView arrived{buffer.data(), bytes};
      const Divert* divert = std::exchange(divert_, nullptr);
      if (divert != nullptr && (*divert)(socket_.native_handle(), arrived)) return end_by_peer({});
      owner_->on_data(*this, arrived);
    }
    if (bytes < kReadBytes) return;
  }
}

bool Stream::write(ByteView bytes, std::size_t queue_bytes_max) {
  if (state_ != State::open) return true;
  if (queue_.size() - pushed_ + bytes.size() > queue_bytes_max) {
    abort();
    asio::post(loop_, [self = shared_from_this()] {
      if (self->owner_ != nullptr) self->owner_->on_closed(*self, "the peer takes too few bytes");
    });
    return false;
  }
  queue_.insert(queue_.end(), bytes.begin(), bytes.end());
  if (waits_writable_) return true;
  if (!push()) {
    // Reading returns what the peer sent before the connection broke, and then the error.
    asio::post(loop_, [self = shared_from_this()] { self->read_available(); });
  } else if (pushed_ < queue_.size()) {
    wait_writable();
  } else if (!writable_requested_) {
    writable_requested_ = true;
    asio::post(loop_, [self = shared_from_this()] {
      self->writable_requested_ = false;
      if (self->state_ == State::open && self->queue_.empty() && self->owner_ != nullptr) {
        self->owner_->on_writable(*self);
      }
    });
  }
  return true;
}

bool Stream::push() {
  while (pushed_ < queue_.size() && broken_.empty()) {
    const ssize_t done = ::send(socket_.native_handle(), queue_.data() + pushed_, queue_.size() - pushed_,
                                MSG_NOSIGNAL | MSG_DONTWAIT);
    if (done >= 0) {
      pushed_ += static_cast<std::size_t>(done);
      last_taken_ = std::chrono::steady_clock::now();
    } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
      return true;
    } else if (errno != EINTR) {
      broken_ = system_message(errno);
    }
  }
  queue_ = Bytes{};
  pushed_ = 0;
  return broken_.empty();
}

void Stream::wait_writable() {
  waits_writable_ = true;
  socket_.async_wait(asio::posix::stream_descriptor::wait_write,
                     [self = shared_from_this()](const boost::system::error_code& error) {
                       self->waits_writable_ = false;
                       if (error || (self->state_ != State::open && self->state_ != State::flushing)) return;
                       self->on_write_ready();
                     });
}

void Stream::on_write_ready() {
  if (!push()) return state_ == State::open ? read_available() : end_by_peer(broken_);
  if (!queue_.empty()) return wait_writable();
  if (state_ == State::flushing) return start_draining();
  if (owner_ != nullptr) owner_->on_writable(*this);
}

void Stream::close() {
  if (state_ == State::connecting) return abort();
  if (state_ != State::open) return;
  if (!broken_.empty()) return abort();
  begin_closing();
  if (queue_.empty()) start_draining();
}

void Stream::start_draining() {
  state_ = State::draining;
  ::shutdown(socket_.native_handle(), SHUT_WR);
  wait_readable();
}

void Stream::begin_closing() {
  state_ = State::flushing;
  timer_.expires_after(close_max_);
  timer_.async_wait([self = shared_from_this()](const boost::system::error_code& error) {
    if (error || (self->state_ != State::flushing && self->state_ != State::draining)) return;
    // The stream stalled only if bytes are unsent. A peer that just keeps its side open has received all of them.
    const bool stalled = self->state_ == State::flushing;
    if (stalled) {
      self->abort();
    } else {
      self->shut();
    }
    if (self->owner_ != nullptr) self->owner_->on_gone(*self, stalled);
  });
}

// The peer closed, reset or broke the connection.
void Stream::end_by_peer(std::string why) {
  const State before = state_;
  if (before == State::gone) return;
  if (before == State::open && why.empty() && !queue_.empty()) {
    // The peer has closed only its sending side. It may still read what the node wrote.
    begin_closing();
  } else {
    shut();
  }
  if (owner_ == nullptr) return;
  if (before == State::open) {
    owner_->on_closed(*this, std::move(why));
  } else {
    owner_->on_gone(*this, false);
  }
}

void Stream::abort() {
  if (socket_.is_open()) reset_on_close(socket_.native_handle());
  shut();
}

void Stream::disown() {
  owner_ = nullptr;
  if (state_ == State::draining) {
    shut();
  } else {
    abort();
  }
}

void Stream::shut() {
  state_ = State::gone;
  boost::system::error_code ignored;
  socket_.close(ignored);
  timer_.cancel();
  queue_ = Bytes{};
  pushed_ = 0;
}

}  // namespace hearsay::net
