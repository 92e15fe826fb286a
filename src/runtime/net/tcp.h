// The listener of a pool, and the streams of each node.
//
// As with datagrams, many nodes can share one listener: the local address of an accepted connection names its node.
// The first bytes of a new connection are read at once, so that if hundreds join one node, most are answered before
// the next is accepted. The node limits how many streams it keeps open. This file limits those that it has closed,
// and that still have bytes to deliver. If the system runs out of descriptors, accepting pauses (5 ms, doubling to
// 1 s).
#pragma once

#include <poll.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "hearsay/action.h"
#include "hearsay/node.h"
#include "hearsay/socket_counters.h"
#include "runtime/net/backoff.h"
#include "runtime/net/socket.h"
#include "runtime/net/stream.h"

namespace hearsay::net {

class AcceptHandler {
 public:
  virtual ~AcceptHandler() = default;
  // `local` is the address that the peer dialled.
  virtual void on_accept(Fd fd, const Address& local, const Address& peer) = 0;
  // Accepting failed, and will be tried again. Called at most once per Listener::kQuiet, because without free
  // descriptors it succeeds now and then, when another connection ends.
  virtual void on_accept_error(const std::string& why) = 0;
};

// Belongs to the thread of its loop. Lives until its last handler has run. After close() it makes no calls.
class Listener : public std::enable_shared_from_this<Listener> {
 public:
  static constexpr std::size_t kAcceptsPerWake = 256;
  static constexpr std::chrono::minutes kQuiet{1};

  // Takes a socket made by open_listener.
  Listener(asio::io_context& loop, Fd fd, AcceptHandler& handler, SocketCounters& counters);
  void start();
  // Accepts waiting connections, at most kAcceptsPerWake.
  void drain();
  void close();
  int fd() { return socket_.native_handle(); }

 private:
  void wait();

  asio::posix::stream_descriptor socket_;
  asio::steady_timer pause_;
  AcceptHandler* handler_;
  SocketCounters& counters_;
  Backoff backoff_;
  std::chrono::steady_clock::time_point quiet_until_{};
  bool failing_ = false;
  bool closed_ = false;
};

class StreamHandler {
 public:
  virtual ~StreamHandler() = default;
  // Never called from within a function of Streams, except drain().
  virtual void on_stream(const StreamInput& input) = 0;
};

struct StreamLimits {
  std::size_t queue_bytes_max = 20u << 20;  // unsent bytes of one stream; beyond this it is reset
  Duration close_max =
      std::chrono::seconds(10);               // after a close: to deliver what is left, and for the peer to close
  std::size_t closing_max = 128;              // streams that are closed and not yet gone; each costs a descriptor
  std::size_t closing_bytes_max = 40u << 20;  // unsent bytes of all closed streams, unless there is only one
};

// Belongs to the thread of its loop. Its destructor resets all streams; no calls follow.
class Streams final : StreamOwner {
 public:
  // `own`: the address to dial from; invalid: the system chooses.
  Streams(asio::io_context& loop, const Address& own, const Family& family, StreamLimits limits,
          StreamHandler& handler, SocketCounters& counters);
  ~Streams() override;
  Streams(const Streams&) = delete;
  Streams& operator=(const Streams&) = delete;

  void open(StreamId id, const Address& to, Duration within);
  void write(StreamId id, ByteView bytes);
  void close(StreamId id, bool abort);
  // `local` is the address that the peer dialled.
  void accept(Fd fd, const Address& local, const Address& peer);
  void set_divert(Divert divert) { divert_ = std::move(divert); }
  // Reads what has arrived on all streams.
  void drain();
  // Appends what drain() would look at.
  void list(std::vector<pollfd>& sockets) const;

  std::size_t count() const { return streams_.size() + closing_.size(); }

 private:
  StreamOwner& owner() { return *this; }
  void on_opened(Stream& stream) override;
  void on_failed(Stream& stream, std::string why, NetFault error) override;
  void on_data(Stream& stream, ByteView bytes) override;
  void on_writable(Stream& stream) override;
  void on_closed(Stream& stream, std::string why) override;
  void on_gone(Stream& stream, bool stalled) override;
  std::shared_ptr<Stream> take(StreamId id);
  void keep_closing(std::shared_ptr<Stream> stream);
  void keep_closing_within_limits();

  using Table = std::map<std::uint64_t, std::shared_ptr<Stream>>;
  asio::io_context& loop_;
  const Address own_;
  const Family family_;
  const StreamLimits limits_;
  StreamHandler& handler_;
  SocketCounters& counters_;
  Divert divert_;  // may be null
  Table streams_;  // open for the node
  Table closing_;  // closed by the node, with bytes to deliver
  std::uint64_t next_inbound_ = 1;
};

}  // namespace hearsay::net
