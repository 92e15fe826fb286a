#include "rpc/connection.h"

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <utility>

#include "rpc/response.h"

namespace hearsay::rpc {
namespace asio = boost::asio;
using boost::system::error_code;

Connection::Connection(Socket socket, const Address& peer, Owner& owner)
    : socket_(std::move(socket)), peer_(peer), owner_(&owner) {
  error_code ignored;
  socket_.non_blocking(true, ignored);
}

void Connection::abandon() {
  owner_ = nullptr;
  close({});
}

void Connection::close(std::string why) {
  if (std::exchange(closed_, true)) return;
  error_code ignored;
  socket_.close(ignored);
  output_ = Bytes();
  sent_ = 0;
  if (owner_ == nullptr) return;
  asio::post(socket_.get_executor(), [self = shared_from_this(), why = std::move(why)] {
    if (self->owner_ != nullptr) self->owner_->on_closed(self, why);
  });
}

void Connection::read() {
  std::array<std::uint8_t, 16384> chunk;  // NOLINT(cppcoreguidelines-pro-type-member-init): read_some fills it
  error_code error;
  const std::size_t bytes = socket_.read_some(asio::buffer(chunk), error);
  if (error == asio::error::would_block) {
    return socket_.async_wait(Socket::wait_read, [self = shared_from_this()](const error_code&) {
      if (!self->closed_) self->read();
    });
  }
  // A client may close its side after its last request, and still read the answers.
  if (error == asio::error::eof && unsent() > 0) {
    held_ = true;
    return;
  }
  if (error) return close({});
  reader_.add(ByteView(chunk).first(bytes));
  resume();
}

// Through the loop, so that others have their turn between two requests.
void Connection::resume() {
  asio::post(socket_.get_executor(), [self = shared_from_this()] {
    if (!self->closed_) self->take_request();
  });
}

void Connection::take_request() {
  held_ = unsent() > kUnsentBytesToRead;
  if (held_) return;
  auto request = reader_.next();
  if (!request) return close(request.error().cause + "; " + request.error().cure);
  if (!*request) return read();
  seq_ = (*request)->seq;
  since_ = Clock::now();
  owner_->on_request(shared_from_this(), **std::move(request));
}

void Connection::respond(std::string_view error, ByteView body) {
  send(encode_header(seq_, error), body);
  if (!closed_) resume();
}

void Connection::push(std::uint64_t seq, ByteView body) {
  if (unsent() > kUnsentBytesMax) return close("it does not read its streams");
  send(encode_header(seq, {}), body);
}

void Connection::send(ByteView header, ByteView body) {
  if (closed_) return;
  output_.insert(output_.end(), header.begin(), header.end());
  output_.insert(output_.end(), body.begin(), body.end());
  if (!writing_) write();
}

void Connection::write() {
  error_code error;
  while (unsent() > 0 && !error) sent_ += socket_.write_some(asio::buffer(output_) + sent_, error);
  if (error && error != asio::error::would_block) return close({});
  if (sent_ >= unsent()) {
    output_ = Bytes(output_.begin() + static_cast<std::ptrdiff_t>(sent_), output_.end());
    sent_ = 0;
  }
  writing_ = unsent() > 0;
  if (writing_) {
    socket_.async_wait(Socket::wait_write, [self = shared_from_this()](const error_code&) {
      if (!self->closed_) self->write();
    });
  } else if (std::exchange(held_, false)) {
    resume();
  }
}

}  // namespace hearsay::rpc
