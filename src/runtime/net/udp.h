// One UDP socket, read and written in batches, shared by any number of nodes.
//
// System calls cost more than handling a packet, so one call reads up to 16 datagrams, and one sends as many. That
// only pays if nodes share a socket: many nodes of one process have their own addresses (127.x.y.z, or any address
// routed to this machine) behind one socket on 0.0.0.0. IP_PKTINFO tells which node a datagram is for, and sets the
// sender's address.
//
// Asio only waits for readiness. send() only queues. The queue is sent at the end of the wake-up in which it was
// filled, or when it is full. Datagrams that the system refused are reported afterwards, never from within send().
//
// If nobody listens on a port, the machine answers with an ICMP message. The system queues it for the socket, with
// the addresses of the returned datagram. It also fails the next call on the socket, even for another destination;
// so we repeat such a call.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <utility>
#include <vector>

#include "hearsay/bytes.h"
#include "hearsay/node.h"
#include "hearsay/socket_counters.h"
#include "runtime/net/backoff.h"
#include "runtime/net/socket.h"

namespace hearsay::net {

namespace asio = boost::asio;

class DatagramHandler {
 public:
  virtual ~DatagramHandler() = default;
  // `to` has no port, and is invalid if the system did not say. The bytes are valid during the call.
  virtual void on_datagram(const Address& to, const Address& from, ByteView bytes) = 0;
  // A datagram was not sent, or was returned as undeliverable. `from` may be invalid, like `to` above.
  virtual void on_send_failed(const Address& from, const Address& to, NetFault error) = 0;
};

// Belongs to the thread of its loop. Lives until its last handler has run. After close() it makes no calls.
class Udp : public std::enable_shared_from_this<Udp> {
 public:
  static constexpr std::size_t kBatch = 16;
  // No UDP payload is larger.
  static constexpr std::size_t kDatagramBytesMax = 65536;
  // Datagrams read per wake-up, before the loop may do other things.
  static constexpr std::size_t kWakeMax = 1024;
  // More than the smallest datagrams that a receive buffer of 2 MiB can hold. So after draining this many,
  // everything that arrived during a pause has been read.
  static constexpr std::size_t kDrainMax = 8192;
  // Returned datagrams handled per drain; the next drain handles more.
  static constexpr std::size_t kReturnedMax = 64;
  // After this many attempts, a failed call counts as a failure of its own datagram.
  static constexpr int kAttempts = 3;

  // Takes a socket made by open_udp.
  Udp(asio::io_context& loop, Fd fd, const Address& bind, DatagramHandler& handler, SocketCounters& counters,
      std::size_t datagram_bytes_max = kDatagramBytesMax);
  ~Udp();

  void start();
  // Handles what has arrived, at most `datagrams_max` (rounded up to a batch), then sends what that caused. Returns
  // the number of datagrams.
  std::size_t drain(std::size_t datagrams_max);
  // Calls `work`, and then sends what it has queued, without another turn of the loop.
  template <class Work>
  void send_after(Work work) {
    const bool before = std::exchange(will_flush_, true);
    work();
    will_flush_ = before;
    if (!queued_.empty()) flush();
  }
  int fd() { return socket_.native_handle(); }
  // Queues a copy. Invalid `from`: the system chooses the source address.
  void send(const Address& from, const Address& to, ByteView bytes);
  void close();

 private:
  struct Queued {
    Address from, to;
    std::size_t bytes = 0;
  };
  struct Unsent {
    Address from, to;
    NetFault error;
  };
  void wait();
  void wait_after_error();
  bool receive_batch(std::size_t& taken);
  bool hear_returned();
  void request_flush();
  void flush();
  void transmit();

  asio::io_context& loop_;
  asio::posix::stream_descriptor socket_;
  asio::steady_timer pause_;
  Family family_;
  DatagramHandler* handler_;
  SocketCounters& counters_;
  Backoff backoff_;
  const std::size_t datagram_bytes_max_;
  std::vector<Queued> queued_;
  Bytes queued_bytes_;           // one datagram after another
  std::vector<Unsent> refused_;  // to be reported by flush()
  bool will_flush_ = false;      // within drain() or send_after()
  bool call_failed_ = false;     // since returned datagrams were last looked for
  bool flush_requested_ = false;
  bool closed_ = false;
};

}  // namespace hearsay::net
