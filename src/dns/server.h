// A DNS server on an Asio event loop, for UDP and TCP on the same port.
//
// It answers at once, unless the handler postpones an answer. TCP connections are limited in number and time: when
// all are open, a new client replaces the one that has been inactive for longest, as RFC 7766 allows. Clients
// connect again when they need to.
//
// All functions and callbacks belong to the loop's thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>

#include "dns/message.h"
#include "hearsay/address.h"
#include "hearsay/result.h"

namespace boost::asio {
class io_context;
}

namespace hearsay::dns {

struct ServerOptions {
  std::size_t connections_max = 256;
  // A connection ends if for this time the client neither completes a question nor takes its answers.
  std::chrono::milliseconds idle_timeout{30'000};
};

struct ServerCounters {
  std::uint64_t datagrams = 0;  // questions over UDP
  std::uint64_t streamed = 0;   // questions over TCP
  std::uint64_t unknown = 0;    // answers that there is no such name
  std::uint64_t refused = 0;    // questions about other domains, and of kinds that are not supported
  std::uint64_t malformed = 0;  // questions with errors, and messages that are none
  std::uint64_t truncated = 0;  // answers that did not fit
  std::uint64_t unsent = 0;     // answers that the system refused to send
  std::uint64_t connections = 0;
  std::uint64_t connections_open = 0;
  std::uint64_t connections_replaced = 0;
  std::uint64_t timeouts = 0;
};

class Server {
 public:
  // Port 0: the system chooses. Errors: io, with the address and the cure.
  static Result<std::unique_ptr<Server>> start(boost::asio::io_context& loop, const Address& listen,
                                               Handler handler, ServerOptions options = {});
  // Closes everything. The handler is not called any more.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  Address bound() const;
  ServerCounters counters() const;

 private:
  struct State;
  explicit Server(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace hearsay::dns
