#include "runtime/net/tcp.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/check.h"

namespace hearsay::net {
namespace {

constexpr bool is_inbound(std::uint64_t id) { return id % 2 == 1; }

// Accept reports these errors of a connection that has already ended. The next connection may be fine.
bool is_of_the_connection(int error) {
  switch (error) {
    case EINTR:
    case ECONNABORTED:
    case EPROTO:
    case ENETDOWN:
    case ENETUNREACH:
    case EHOSTDOWN:
    case EHOSTUNREACH:
    case ENONET:
    case ENOPROTOOPT:
    case EOPNOTSUPP:
      return true;
    default:
      return false;
  }
}

}  // namespace

// ---- Listener ----

Listener::Listener(asio::io_context& loop, Fd fd, AcceptHandler& handler, SocketCounters& counters)
    : socket_(loop, fd.release()), pause_(loop), handler_(&handler), counters_(counters) {}

void Listener::start() { wait(); }

void Listener::close() {
  closed_ = true;
  boost::system::error_code ignored;
  socket_.close(ignored);
  pause_.cancel();
}

void Listener::wait() {
  if (closed_) return;
  socket_.async_wait(asio::posix::stream_descriptor::wait_read,
                     [self = shared_from_this()](const boost::system::error_code& error) {
                       if (self->closed_ || error == asio::error::operation_aborted) return;
                       self->drain();
                       if (!error && !self->failing_) return self->wait();
                       self->pause_.expires_after(self->backoff_.next());
                       self->pause_.async_wait([self](const boost::system::error_code&) { self->wait(); });
                     });
}

void Listener::drain() {
  failing_ = false;
  for (std::size_t i = 0; i < kAcceptsPerWake && !closed_; ++i) {
    sockaddr_storage from{};
    socklen_t bytes = sizeof from;
    Fd fd(::accept4(socket_.native_handle(), reinterpret_cast<sockaddr*>(&from), &bytes,
                    SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (fd.valid()) {
      backoff_.reset();
      const Address local = local_address(fd.get());
      handler_->on_accept(std::move(fd), local, from_system(from));
      continue;
    }
    if (errno == EAGAIN || errno == EWOULDBLOCK) return;
    if (is_of_the_connection(errno)) continue;
    ++counters_.accept_errors;
    failing_ = true;
    const int why = errno;
    if (const auto now = std::chrono::steady_clock::now(); now >= quiet_until_) {
      quiet_until_ = now + kQuiet;
      handler_->on_accept_error(system_message(why));
    }
    return;
  }
}

// ---- Streams ----

Streams::Streams(asio::io_context& loop, const Address& own, const Family& family, StreamLimits limits,
                 StreamHandler& handler, SocketCounters& counters)
    : loop_(loop), own_(own), family_(family), limits_(limits), handler_(handler), counters_(counters) {}

Streams::~Streams() {
  for (auto* table : {&streams_, &closing_}) {
    for (auto& [id, stream] : *table) stream->disown();
  }
}

void Streams::open(StreamId id, const Address& to, Duration within) {
  CHECK(!is_inbound(id.value));
  auto stream = std::make_shared<Stream>(loop_, owner(), id, to, limits_.close_max);
  CHECK(streams_.emplace(id.value, stream).second);
  stream->connect(own_, family_, within);
}

void Streams::accept(Fd fd, const Address& local, const Address& peer) {
  const StreamId id{std::exchange(next_inbound_, next_inbound_ + 2)};
  const auto stream = std::make_shared<Stream>(loop_, owner(), id, peer, limits_.close_max);
  streams_.emplace(id.value, stream);
  stream->accept(std::move(fd), divert_ ? &divert_ : nullptr);
  handler_.on_stream(StreamOpened{id, peer, true, local});
  stream->read_available();
}

void Streams::write(StreamId id, ByteView bytes) {
  const auto found = streams_.find(id.value);
  if (found == streams_.end()) return;
  if (!found->second->write(bytes, limits_.queue_bytes_max)) ++counters_.streams_stalled;
}

void Streams::close(StreamId id, bool abort) {
  const auto stream = take(id);
  if (stream == nullptr) return;
  if (abort) {
    stream->abort();
  } else {
    stream->close();
  }
  keep_closing(stream);
}

// A stream that the node has closed lives on until its bytes are delivered.
void Streams::keep_closing(std::shared_ptr<Stream> stream) {
  if (stream->state() == Stream::State::gone) return stream->disown();
  closing_.emplace(stream->id().value, std::move(stream));
  keep_closing_within_limits();
}

// First drops streams whose bytes were all sent, then those whose peer has read nothing for the longest time.
void Streams::keep_closing_within_limits() {
  std::size_t bytes = 0;
  for (const auto& [id, stream] : closing_) bytes += stream->queued_bytes();
  while (closing_.size() > limits_.closing_max || (bytes > limits_.closing_bytes_max && closing_.size() > 1)) {
    const auto first = std::ranges::min_element(closing_, {}, [](const auto& entry) {
      return std::pair(entry.second->queued_bytes() != 0, entry.second->last_taken());
    });
    const std::size_t queued = first->second->queued_bytes();
    if (queued != 0) ++counters_.streams_stalled;
    bytes -= queued;
    first->second->disown();
    closing_.erase(first);
  }
}

std::shared_ptr<Stream> Streams::take(StreamId id) {
  auto node = streams_.extract(id.value);
  return node.empty() ? nullptr : std::move(node.mapped());
}

void Streams::drain() {
  if (streams_.empty()) return;
  std::vector<std::shared_ptr<Stream>> present;
  present.reserve(streams_.size());
  for (const auto& [id, stream] : streams_) present.push_back(stream);
  for (const auto& stream : present) stream->read_available();
}

void Streams::list(std::vector<pollfd>& sockets) const {
  for (const auto& [id, stream] : streams_) {
    const short wanted = stream->state() == Stream::State::connecting ? POLLOUT : POLLIN;
    sockets.push_back({stream->fd(), wanted, 0});
  }
}

void Streams::on_opened(Stream& stream) { handler_.on_stream(StreamOpened{stream.id(), stream.peer(), false}); }

void Streams::on_failed(Stream& stream, std::string why, NetFault error) {
  if (take(stream.id()) != nullptr) handler_.on_stream(StreamFailed{stream.id(), std::move(why), error});
}

void Streams::on_data(Stream& stream, ByteView bytes) { handler_.on_stream(StreamData{stream.id(), bytes}); }

void Streams::on_writable(Stream& stream) { handler_.on_stream(StreamWritable{stream.id()}); }

void Streams::on_closed(Stream& stream, std::string why) {
  auto known = take(stream.id());
  if (known == nullptr) return;
  keep_closing(std::move(known));
  handler_.on_stream(StreamClosed{stream.id(), std::move(why)});
}

void Streams::on_gone(Stream& stream, bool stalled) {
  if (stalled) ++counters_.streams_stalled;
  closing_.erase(stream.id().value);
}

}  // namespace hearsay::net
