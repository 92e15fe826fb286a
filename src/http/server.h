// A small HTTP/1.1 server on an Asio event loop, with TCP, TLS and Unix sockets, keep-alive, and server-sent
// events.
//
// Everything that clients can occupy is limited: connections, header and body bytes, the time for a request and for
// an answer, and the answers and events that wait for slow readers. Whatever exceeds a limit is refused or dropped,
// and counted, and the client is told if possible. Each listener has its own limits, so that clients on the TCP
// port cannot take the place of the Unix socket's owner.
//
// All functions and callbacks belong to the loop's thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/result.h"
#include "http/certificate.h"
#include "http/message.h"
#include "http/parser.h"

namespace boost::asio {
class io_context;
}

namespace hearsay::http {

// Returns the certificate for a new connection.
using CertificateSource = std::function<Certificate()>;

struct ServerOptions {
  ParserLimits limits;
  // The whole request must arrive within this time after its first byte.
  std::chrono::milliseconds request_timeout{10'000};
  // A connection without a request is closed after this time.
  std::chrono::milliseconds idle_timeout{60'000};
  // A client that reads nothing of its answer or stream for this time is disconnected; after a third of it, if
  // others need its room.
  std::chrono::milliseconds write_timeout{30'000};
  // After this much silence, event streams send a comment, so that clients notice a dead connection. The server
  // itself notices within about 15 s if a client's machine is gone (http/silence.h).
  std::chrono::milliseconds heartbeat{15'000};
  // For each listener. Reads that wait for a change (Exchange::on_late) may take all but 256 of them, or all but a
  // quarter if that is less. If all are open, a new client replaces the one that has been idle for longest. The
  // server also leaves a part of the process's descriptors to others.
  std::size_t connections_max = 10'256;
  std::size_t streams_max = 64;
  // While this many bytes of answers wait for the clients of a listener, reads with large answers wait or get a
  // 503. Parts that answers share count once.
  std::size_t unread_bytes_max = 64u << 20;
  std::size_t stream_queue_bytes = 256u << 10;
  // Host names of this server, in addition to IP literals and localhost, and with TLS those of the certificate.
  std::vector<std::string> names;
  // The maximum size of this request's body. Called if the body exceeds `limits`, or has no declared size. Only the
  // method, the target and the header fields are known then.
  std::function<std::size_t(const Request& head, const std::function<std::optional<unsigned>()>& find_user)>
      larger_body;
  // Called when the file of a Unix socket was removed, with the result of making it again.
  std::function<void(const std::string& line)> warn;
};

struct ServerCounters {
  std::uint64_t connections = 0;
  std::uint64_t connections_open = 0;
  std::uint64_t connections_refused = 0;  // because of connections_max
  std::uint64_t accept_errors = 0;        // failed attempts to accept a connection
  std::uint64_t handshakes_failed = 0;    // of TLS
  std::uint64_t requests = 0;
  std::uint64_t requests_refused = 0;  // malformed, too large or foreign
  std::uint64_t timeouts = 0;          // clients that sent or read too slowly, or were gone
  std::uint64_t streams_open = 0;
  std::uint64_t events_dropped = 0;  // because their readers were too slow
};

class Connection;

// An open stream of server-sent events. It is closed when the last reference is dropped, or when the client leaves.
class EventStream {
 public:
  explicit EventStream(std::weak_ptr<Connection> connection) : connection_(std::move(connection)) {}
  ~EventStream();
  EventStream(const EventStream&) = delete;
  EventStream& operator=(const EventStream&) = delete;

  // Sends one event; `data` must be one line. If the reader is too slow, the event is dropped and counted. Once
  // there is room again, an event "dropped" {"dropped":n} reports how many are missing. A browser that
  // connects again sends the last `id` as Last-Event-ID.
  void send(std::string_view event, std::string_view data, std::string_view id = {});
  // The same, but never drops the event: for streams that end. It counts as an answer that the client must read.
  void deliver(std::string_view event, std::string_view data);
  bool open() const;
  // Calls `taken` whenever the client has read everything, so that the handler can continue with more. It is
  // destroyed with the connection, and may own this stream.
  void on_taken(std::function<void()> taken);
  // As Exchange::in_turn.
  void in_turn(std::function<void()> work);

 private:
  std::weak_ptr<Connection> connection_;
};

// The refusal for a request that is no longer allowed; none: it still is. `find_user` is Exchange::user.
using Guard = std::function<std::optional<Response>(const std::function<std::optional<unsigned>()>& find_user)>;

// Appends the next few bytes to a body. Returns false when the body is complete.
using BodyWriter = std::function<bool(std::string& body)>;

// Answers one request, once. If the last reference is dropped without an answer, the client gets a 500.
class Exchange {
 public:
  explicit Exchange(std::weak_ptr<Connection> connection) : connection_(std::move(connection)) {}
  ~Exchange();
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  void respond(Response response);
  // Calls `instead` once, in place of sending an answer with status 404. It must answer, now or later.
  void on_not_found(std::function<void()> instead) { on_not_found_ = std::move(instead); }
  // Adds a header field to the answer.
  void add_field(std::string name, std::string value) { fields_.emplace_back(std::move(name), std::move(value)); }
  // Calls `gone` once if the client leaves before its answer; at once if it has already left.
  void on_gone(std::function<void()> gone);
  // Calls `late` once if there is no answer after this time. It should answer. If too many requests wait
  // already, this one gets a 503 instead, and for its handler the client is gone.
  void on_late(std::chrono::milliseconds after, std::function<void()> late);
  // The user of this machine that sent the request; none: another machine, the system does not say, or the
  // request was sent for somebody else (kOnBehalfField).
  std::optional<unsigned> user() const;
  // Server::check_again asks `guard` for as long as this request waits or streams. Null: it is never ended.
  void set_guard(Guard guard);
  // Answers with a stream of events. Null: too many are open (the client was told), the client is gone, or it asked
  // only for the head.
  std::shared_ptr<EventStream> stream();
  // Runs `work` at once or, if the server is busy, between other work of the loop; not at all if the client is
  // gone. For one of many requests that a change wakes.
  void in_turn(std::function<void()> work);
  // Answers with JSON that may take long to build, and lets the loop do other work in between. `begin` takes the
  // data and returns their writer. It may be called later, twice, or never. Requests with the same `key` share one
  // answer, so the key must name the question and the version of the data; "": it is not shared.
  void respond_in_slices(std::string key, std::function<BodyWriter()> begin);

 private:
  std::weak_ptr<Connection> connection_;
  bool answered_ = false;
  Fields fields_;
  std::function<void()> on_not_found_;
};

using Handler = std::function<void(const Request&, std::shared_ptr<Exchange>)>;

class Server {
 public:
  Server(boost::asio::io_context& loop, ServerOptions options, Handler handler);
  // Closes everything at once.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // With `certificate`, clients must use TLS. Returns the bound address. Errors: io, with the address and the cure.
  Result<Address> listen(const Address& address, CertificateSource certificate = nullptr);
  // Replaces a stale socket file, on which nobody listens. If the socket is in use, or the file is no socket, that
  // is an error. If somebody removes the file, it is made again.
  Result<void> listen_unix(const std::string& path);

  // Asks the guards of all open requests. One that is refused gets the refusal if it waits, or its stream ends. For
  // its handler, the client is gone.
  void check_again();

  // Accepts no new connections, and closes idle ones and streams. Requests in progress may finish within `grace`.
  // Then calls `done` once.
  void stop(std::chrono::milliseconds grace, std::function<void()> done);
  const ServerCounters& counters() const;

  struct State;

 private:
  std::shared_ptr<State> state_;
};

}  // namespace hearsay::http
