#include "dns/connection.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/write.hpp>

#include "base/byte_io.h"
#include "dns/message.h"

namespace hearsay::dns {
namespace asio = boost::asio;
using boost::system::error_code;

Connection::Connection(Socket socket, std::chrono::milliseconds idle_timeout, Owner& owner)
    : socket_(std::move(socket)), timer_(socket_.get_executor()), idle_timeout_(idle_timeout), owner_(owner) {}

void Connection::start() {
  watch();
  read();
}

void Connection::close(bool timed_out) {
  if (closed_) return;
  closed_ = true;
  error_code ignored;
  socket_.close(ignored);
  timer_.cancel();
  owner_.on_closed(shared_from_this(), timed_out);
}

void Connection::watch() {
  timer_.expires_at(since_ + idle_timeout_);
  timer_.async_wait([weak = weak_from_this()](const error_code& cancelled) {
    const auto self = weak.lock();
    if (!self || self->closed_ || cancelled) return;
    if (Clock::now() >= self->since_ + self->idle_timeout_) return self->close(true);
    self->watch();
  });
}

void Connection::read() {
  socket_.async_read_some(asio::buffer(chunk_), [self = shared_from_this()](const error_code& error,
                                                                            std::size_t bytes) {
    if (self->closed_) return;
    self->ended_ = static_cast<bool>(error);
    self->input_.insert(self->input_.end(), self->chunk_.begin(), self->chunk_.begin() + static_cast<int>(bytes));
    self->answer();
  });
}

void Connection::answer(bool has_waited) {
  std::size_t used = 0;
  Bytes message;
  for (std::size_t i = 0; i < kQuestionsPerTurn && output_.size() < kAnswerBytesPerTurn; ++i) {
    base::ByteReader in(ByteView(input_).subspan(used));
    const auto bytes = in.u16();
    if (bytes && *bytes > kQuestionBytesMax) return close();
    const auto question = bytes ? in.raw(*bytes) : std::nullopt;
    if (!question) break;
    const auto outcome = owner_.on_message(*question, i > 0 || !has_waited, message);
    if (!outcome) return close();
    if (outcome->wait && i > 0) break;  // the earlier answers are sent first
    if (outcome->wait) {
      return outcome->wait([self = shared_from_this()] {
        if (!self->closed_) self->answer(true);
      });
    }
    used += 2U + *bytes;
    base::ByteWriter out(output_);
    out.u16(static_cast<std::uint16_t>(message.size()));
    out.raw(ByteView(message));
  }
  input_.erase(input_.begin(), input_.begin() + static_cast<std::ptrdiff_t>(used));
  if (used != 0) since_ = Clock::now();
  if (!output_.empty()) return write();
  if (ended_) return close();
  read();
}

void Connection::write() {
  asio::async_write(socket_, asio::buffer(output_),
                    [self = shared_from_this()](const error_code& error, std::size_t) {
                      if (self->closed_) return;
                      if (error) return self->close();
                      self->output_.clear();
                      self->since_ = Clock::now();
                      self->answer();
                    });
}

}  // namespace hearsay::dns
