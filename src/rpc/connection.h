// One client of Serf's RPC.
//
// Its requests are handled one after the other, as in Serf. The next one is read only when the client has taken
// most of what it was sent. So a client that asks for much holds back only itself. Sending never waits, and never
// calls the owner.
#pragma once

#include <boost/asio/generic/stream_protocol.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "hearsay/address.h"
#include "hearsay/bytes.h"
#include "rpc/request.h"

namespace hearsay::rpc {

// A client that is this far behind its streams is disconnected. Serf drops records instead, which no client
// notices.
inline constexpr std::size_t kUnsentBytesMax = std::size_t{4} << 20;

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  using Socket = boost::asio::generic::stream_protocol::socket;
  using Clock = std::chrono::steady_clock;

  class Owner {
   public:
    // The request must get one respond(), now or later.
    virtual void on_request(const std::shared_ptr<Connection>& connection, Request request) = 0;
    // Empty `why`: the client has ended it.
    virtual void on_closed(const std::shared_ptr<Connection>& connection, const std::string& why) = 0;

   protected:
    ~Owner() = default;
  };

  Connection(Socket socket, const Address& peer, Owner& owner);
  void start() { read(); }

  // Ends the present request. Empty `error`: it went well.
  void respond(std::string_view error = {}, ByteView body = {});
  // Sends a record of the stream that the request `seq` has begun.
  void push(std::uint64_t seq, ByteView body);
  // The owner is told later.
  void close(std::string why);
  // Closes it without a word to the owner.
  void abandon();

  int descriptor() { return socket_.native_handle(); }
  const Address& peer() const { return peer_; }
  std::size_t unsent() const { return output_.size() - sent_; }
  // When its last request came.
  Clock::time_point since() const { return since_; }

 private:
  void read();
  void take_request();
  void send(ByteView header, ByteView body);
  void write();
  void resume();

  static constexpr std::size_t kUnsentBytesToRead = 64u << 10;

  Socket socket_;
  const Address peer_;
  Owner* owner_;  // null: abandoned
  RequestReader reader_;
  Bytes output_;
  std::size_t sent_ = 0;
  std::uint64_t seq_ = 0;  // of the present request
  Clock::time_point since_ = Clock::now();
  bool held_ = false;     // the next request waits for the output
  bool writing_ = false;  // waits for room in the socket
  bool closed_ = false;
};

}  // namespace hearsay::rpc
