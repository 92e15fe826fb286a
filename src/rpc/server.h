// A server of Serf's RPC on an Asio event loop. It answers handshakes and checks the key; its handler gets all
// other requests.
//
// All functions and callbacks belong to the loop's thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "hearsay/address.h"
#include "hearsay/result.h"
#include "rpc/connection.h"
#include "rpc/request.h"

namespace boost::asio {
class io_context;
}

namespace hearsay::rpc {

// When all are open, a new client replaces one that has not shown the key, or else the one that has been idle for
// longest. Clients with streams stay.
inline constexpr std::size_t kConnectionsMax = 256;
// What all clients together have not read. Beyond it, the one that is furthest behind is disconnected.
inline constexpr std::size_t kAllUnsentBytesMax = std::size_t{32} << 20;

using Client = std::shared_ptr<Connection>;

class Handler {
 public:
  // The request must get one respond(), now or later.
  virtual void on_request(const Client& client, Request request) = 0;
  virtual void on_closed(const Client& client) = 0;
  virtual bool has_streams(const Client& client) const = 0;
  // Whether the client has a role, by this token or, if that is empty, by its user. Then it needs no key, and
  // on_request must check each of its requests.
  virtual bool give_role(const Client& /*client*/, const std::string& /*token*/) { return false; }
  // The client has shown the key, and may do everything.
  virtual void drop_role(const Client& /*client*/) {}
  // A client was refused or disconnected.
  virtual void on_warning(const std::string& line) = 0;

 protected:
  ~Handler() = default;
};

struct ServerCounters {
  std::uint64_t connections = 0;
  std::uint64_t connections_open = 0;
  std::uint64_t requests = 0;
  std::uint64_t unauthorized = 0;  // wrong keys, and requests without one
  std::uint64_t disconnected = 0;  // by the server
};

class Server {
 public:
  // Empty `key`: none is needed. Errors: io, with the address and the cure.
  static Result<std::unique_ptr<Server>> start(boost::asio::io_context& loop, const Address& listen,
                                               std::string key, Handler& handler);
  // Closes everything. The handler is not called any more.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Another key disconnects all clients.
  void set_key(const std::string& key);
  // Keeps kAllUnsentBytesMax. Call it after records were pushed.
  void limit_unsent();

  Address bound() const;
  ServerCounters counters() const;

 private:
  struct State;
  explicit Server(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace hearsay::rpc
