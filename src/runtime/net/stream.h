// One TCP connection of a node, dialled or accepted. Bytes are read as they come, and written in order. The
// connection is closed after the last byte was sent.
//
//   connecting -> open -> flushing -> draining -> gone
//
// The node's close() begins "flushing": the remaining bytes are handed to the system. "Draining" follows: we close
// our sending side and wait until the peer closes its own, and discard what it sends. If we closed at once and the
// peer had sent more than we read, the system would reset the connection, and the peer could lose our answer. Both
// states share one deadline, so that a peer that reads one byte at a time cannot hold a stream for hours.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "hearsay/bytes.h"
#include "hearsay/ids.h"
#include "hearsay/node.h"
#include "hearsay/time.h"
#include "runtime/net/socket.h"

namespace hearsay::net {

namespace asio = boost::asio;

class Stream;

// Is shown the first bytes of an accepted connection. True: they are of another protocol, and it has taken over
// with a duplicate of the descriptor.
using Divert = std::function<bool(int fd, ByteView first)>;

// Gets the events of a stream. Never called from within connect, write, close or abort.
class StreamOwner {
 public:
  virtual ~StreamOwner() = default;
  virtual void on_opened(Stream& stream) = 0;
  virtual void on_failed(Stream& stream, std::string why, NetFault error) = 0;
  virtual void on_data(Stream& stream, ByteView bytes) = 0;
  virtual void on_writable(Stream& stream) = 0;
  virtual void on_closed(Stream& stream, std::string why) = 0;
  // A stream that the owner had closed has ended; `stalled` if it was cut off because the peer did not read.
  virtual void on_gone(Stream& stream, bool stalled) = 0;
};

class Stream : public std::enable_shared_from_this<Stream> {
 public:
  static constexpr std::size_t kReadBytes = 64u << 10;  // at most, in one read
  static constexpr std::size_t kReadsPerWake = 8;       // then other streams get their turn
  static constexpr std::size_t kDiscardMax = 1u << 20;  // limit for bytes that a peer sends after we closed

  enum class State : std::uint8_t { connecting, open, flushing, draining, gone };

  // `close_max`: the time from the node's close until the stream is gone. If the peer closes while bytes are
  // unsent, from then.
  Stream(asio::io_context& loop, StreamOwner& owner, StreamId id, Address peer, Duration close_max);

  // Connects from `own` (invalid: the system chooses). Calls on_opened, or on_failed after `within` at the latest.
  void connect(const Address& own, const Family& family, Duration within);
  // Takes an accepted connection. The owner itself reports it as open. If it is diverted, on_closed follows.
  // `divert` may be null, and lives as long as the owner.
  void accept(Fd fd, const Divert* divert = nullptr);
  // False: more than `queue_bytes_max` bytes would wait, so the connection was reset. on_closed follows.
  bool write(ByteView bytes, std::size_t queue_bytes_max);
  void close();
  void abort();
  // Handles what has arrived, also the result of a connect.
  void read_available();
  // Stops all calls to the owner. Resets the connection unless all bytes were sent.
  void disown();

  StreamId id() const { return id_; }
  const Address& peer() const { return peer_; }
  int fd() { return socket_.native_handle(); }  // -1: gone
  State state() const { return state_; }
  // Bytes that were written, but not yet taken by the system.
  std::size_t queued_bytes() const { return queue_.size() - pushed_; }
  // When the system last took some of them.
  std::chrono::steady_clock::time_point last_taken() const { return last_taken_; }

 private:
  void adopt(Fd fd);
  bool is_answered();
  void finish_connect();
  void fail_soon(std::string why, NetFault error);
  void wait_readable();
  void wait_writable();
  void on_write_ready();
  // Hands bytes to the system. False if the connection broke.
  bool push();
  void start_draining();
  void begin_closing();
  void end_by_peer(std::string why);
  void shut();

  asio::io_context& loop_;
  StreamOwner* owner_;
  const Divert* divert_ = nullptr;  // until the first bytes have come
  const StreamId id_;
  const Address peer_;
  const Duration close_max_;
  asio::posix::stream_descriptor socket_;
  asio::steady_timer timer_;
  State state_ = State::connecting;
  Bytes queue_;
  std::size_t pushed_ = 0;  // bytes of queue_ that were handed to the system
  std::chrono::steady_clock::time_point last_taken_{};
  std::size_t discarded_ = 0;
  bool waits_writable_ = false;
  bool waits_readable_ = false;
  bool writable_requested_ = false;
  std::string broken_;       // the error of a failed write; empty: none
  std::string early_reset_;  // the error that finish_connect took, and that a read therefore no longer returns
};

}  // namespace hearsay::net
