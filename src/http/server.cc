#include "http/server.h"

#include <unistd.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/write.hpp>
#include <cerrno>
#include <iterator>

#include "http/connection.h"
#include "http/silence.h"
#include "http/unix_socket.h"
#include "runtime/net/aside.h"

namespace hearsay::http {
namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::chrono::seconds kWatchInterval{5};
constexpr std::chrono::seconds kRepairPatience{30};

}  // namespace

struct Server::State::Listener {
  struct Repair {
    std::optional<Result<UnixSocket>> made;  // none: the file was in place
  };
  explicit Listener(asio::io_context& loop) : tcp(loop), local(loop), retry(loop), repairs(loop) {}
  void take(UnixSocket made) {
    error_code ignored;
    retry.cancel();
    local.close(ignored);
    local.assign(asio::local::stream_protocol(), made.fd.release(), ignored);
    file = std::move(made);
  }
  asio::ip::tcp::acceptor tcp;
  asio::local::stream_protocol::acceptor local;
  asio::steady_timer retry;
  CertificateSource certificate;  // null: plaintext
  std::string path;               // of a Unix socket
  UnixSocket file;                // the file at `path`; `local` owns its descriptor
  std::string fault;              // the last reported reason why it could not be made again
  net::Aside<Repair> repairs;
};

EventStream::~EventStream() {
  if (const auto connection = connection_.lock()) connection->end_stream();
}

void EventStream::send(std::string_view event, std::string_view data, std::string_view id) {
  if (const auto connection = connection_.lock()) connection->send_event(event, data, id);
}

void EventStream::deliver(std::string_view event, std::string_view data) {
  if (const auto connection = connection_.lock()) connection->deliver_event(event, data);
}

void EventStream::on_taken(std::function<void()> taken) {
  if (const auto connection = connection_.lock()) connection->watch_reader(std::move(taken));
}

bool EventStream::open() const {
  const auto connection = connection_.lock();
  return connection && connection->mode() == Connection::Mode::streaming;
}

Exchange::~Exchange() {
  if (answered_) return;
  respond(error_response(500, "internal", "the agent gave no answer", "look at the agent's log"));
}

void Exchange::respond(Response response) {
  if (answered_) return;
  answered_ = true;
  if (const auto connection = connection_.lock()) connection->respond(std::move(response));
}

void Exchange::on_gone(std::function<void()> gone) {
  if (answered_) return;
  const auto connection = connection_.lock();
  if (!connection || !connection->watch_client(gone)) gone();
}

void Exchange::on_late(std::chrono::milliseconds after, std::function<void()> late) {
  const auto connection = connection_.lock();
  if (!answered_ && connection) connection->watch_time(after, std::move(late));
}

std::optional<unsigned> Exchange::user() const {
  const auto connection = connection_.lock();
  return connection ? connection->user() : std::nullopt;
}

void Exchange::set_guard(Guard guard) {
  const auto connection = connection_.lock();
  if (!answered_ && connection) connection->set_guard(std::move(guard));
}

std::shared_ptr<EventStream> Exchange::stream() {
  if (answered_) return nullptr;
  answered_ = true;
  const auto connection = connection_.lock();
  if (!connection || !connection->begin_stream()) return nullptr;
  return std::make_shared<EventStream>(connection);
}

void Server::State::accept(const std::shared_ptr<Listener>& listener) {
  const auto taken = [self = shared_from_this(), listener](const error_code& error, auto socket) {
    if (self->stopping || error == asio::error::operation_aborted) return;
    if (!error) {
      self->admit(asio::generic::stream_protocol::socket(std::move(socket)), listener);
      return self->accept(listener);
    }
    // No descriptors or memory are left. The connection stays in the kernel's queue, so an immediate retry would
    // loop.
    ++self->counters.accept_errors;
    listener->retry.expires_after(std::chrono::milliseconds(100));
    listener->retry.async_wait([self, listener](const error_code& cancelled) {
      if (!cancelled && !self->stopping) self->accept(listener);
    });
  };
  if (listener->path.empty()) {
    listener->tcp.async_accept(taken);
  } else {
    listener->local.async_accept(taken);
  }
}

bool Server::State::make_room(const Listener& listener) {
  if (connections.size() < options.connections_max) return true;
  const auto others = clients_of(listener);
  if (others.size() < options.connections_max) return true;
  auto idle = std::ranges::find_if(others, &Connection::idle);
  if (idle == others.end()) idle = std::ranges::find_if(others, &Connection::waits);
  if (idle == others.end()) idle = std::ranges::find_if(others, &Connection::is_slow);
  if (idle == others.end()) return false;
  (*idle)->close();
  return true;
}

void Server::State::admit(asio::generic::stream_protocol::socket socket,
                          const std::shared_ptr<Listener>& listener) {
  if (!make_room(*listener)) {
    ++counters.connections_refused;
    if (listener->certificate) return;  // an answer would cost a handshake
    const Response response = error_response(503, "too_many_connections", "too many connections are open",
                                             "close some, or ask again later");
    const std::string bytes = encode_head(response, response.body.size(), false) + response.body;
    error_code ignored;
    socket.non_blocking(true, ignored);
    socket.write_some(asio::buffer(bytes), ignored);
    return;
  }
  ++counters.connections;
  ++counters.connections_open;
  if (listener->path.empty()) ask_when_silent(socket.native_handle());
  const auto connection = std::make_shared<Connection>(shared_from_this(), std::move(socket), listener);
  connections.insert(connection);
  connection->start(listener->certificate);
  watch();
}

void Server::State::watch() {
  if (watches || stopping) return;
  watches = true;
  watch_timer.expires_after(kWatchInterval);
  watch_timer.async_wait([weak = weak_from_this()](const error_code& cancelled) {
    const auto self = weak.lock();
    if (!self || cancelled) return;
    self->watches = false;
    const auto clients = self->connections;
    for (const auto& client : clients) {
      if (!client->is_gone()) continue;
      ++self->counters.timeouts;
      client->close();
    }
    bool has_files = false;
    for (const auto& listener : self->listeners) {
      if (listener->path.empty()) continue;
      has_files = true;
      self->watch_file(listener);
    }
    if (has_files || !self->connections.empty()) self->watch();
  });
}

void Server::State::watch_file(const std::shared_ptr<Listener>& listener) {
  if (listener->repairs.busy()) return;
  const auto look = [path = listener->path, device = listener->file.device, number = listener->file.number] {
    Listener::Repair repair;
    if (!is_in_place(path, {{}, device, number})) repair.made = open_unix(path);
    return repair;
  };
  const auto take = [this, weak = std::weak_ptr(listener)](std::optional<Listener::Repair> repair) {
    const auto again = weak.lock();
    if (!again || stopping || !repair || !repair->made) return;
    Result<UnixSocket> made = *std::move(repair->made);
    const bool is_back = made.has_value();
    const std::string fault = is_back ? "it is there again" : describe(made.error());
    if (is_back) {
      again->take(*std::move(made));
      accept(again);
    }
    if (options.warn && (is_back || fault != again->fault))
      options.warn("somebody removed the Unix socket " + again->path + "; " + fault);
    again->fault = fault;
  };
  listener->repairs.run(look, kRepairPatience, take);
}

std::vector<std::shared_ptr<Connection>> Server::State::clients_of(const Listener& listener) const {
  std::vector<std::shared_ptr<Connection>> clients;
  std::ranges::copy_if(connections, std::back_inserter(clients),
                       [&](const auto& connection) { return connection->listener() == &listener; });
  std::ranges::sort(clients, {}, &Connection::since);
  return clients;
}

void Server::State::keep_unread_within_limit(const Listener& listener) {
  if (unread_bytes <= options.unread_bytes_max) return;
  const auto clients = clients_of(listener);
  std::size_t bytes = 0;
  for (const auto& client : clients) bytes += client->unread_bytes();
  for (const auto& client : clients) {
    const std::size_t unread = client->unread_bytes();
    if (bytes <= options.unread_bytes_max || unread == bytes) return;
    if (unread == 0) continue;
    bytes -= unread;
    ++counters.timeouts;
    client->close();
  }
}

void Server::State::in_turn(const Listener& listener, std::function<void()> request) {
  if (!rests) return run(request);
  if (listener.path.empty()) {
    requests.push_back(std::move(request));
  } else {
    requests.push_front(std::move(request));
  }
}

void Server::State::run(const std::function<void()>& request) {
  using std::chrono::steady_clock;
  constexpr std::chrono::milliseconds kLong{2};
  constexpr std::chrono::milliseconds kRestMax{100};
  const auto began = steady_clock::now();
  request();
  const auto took = steady_clock::now() - began;
  if (took < kLong) return;
  rests = true;
  rest_timer.expires_after(std::min<steady_clock::duration>(took, kRestMax));
  rest_timer.async_wait([weak = weak_from_this()](const error_code& cancelled) {
    const auto self = weak.lock();
    if (!self || cancelled) return;
    self->rests = false;
    while (!self->rests && !self->requests.empty()) {
      const auto next = std::move(self->requests.front());
      self->requests.pop_front();
      self->run(next);
    }
  });
}

void Server::State::close_listeners() {
  for (const auto& listener : listeners) {
    error_code ignored;
    listener->tcp.close(ignored);
    listener->local.close(ignored);
    listener->retry.cancel();
    if (!listener->path.empty() && is_in_place(listener->path, listener->file)) ::unlink(listener->path.c_str());
  }
  listeners.clear();
}

void Server::State::maybe_stopped() {
  if (!stopping || !connections.empty() || !stopped) return;
  stop_timer.cancel();
  asio::post(loop, std::move(stopped));
  stopped = nullptr;
}

Server::Server(asio::io_context& loop, ServerOptions options, Handler handler)
    : state_(std::make_shared<State>(loop, std::move(options), std::move(handler))) {}

Server::~Server() {
  state_->stopping = true;
  state_->stopped = nullptr;
  state_->stop_timer.cancel();
  state_->close_listeners();
  const auto connections = state_->connections;
  for (const auto& connection : connections) connection->close();
  state_->rest_timer.cancel();
  state_->watch_timer.cancel();
  state_->requests.clear();
  state_->handler = nullptr;
}

Result<Address> Server::listen(const Address& address, CertificateSource certificate) {
  const auto listener = std::make_shared<State::Listener>(state_->loop);
  listener->certificate = std::move(certificate);
  asio::ip::tcp::endpoint endpoint;
  if (address.is_v4()) {
    asio::ip::address_v4::bytes_type bytes{};
    std::copy_n(address.ip.begin(), 4, bytes.begin());
    endpoint = {asio::ip::address_v4(bytes), address.port};
  } else {
    asio::ip::address_v6::bytes_type bytes{};
    std::copy_n(address.ip.begin(), 16, bytes.begin());
    endpoint = {asio::ip::address_v6(bytes, address.scope), address.port};
  }
  error_code error;
  listener->tcp.open(endpoint.protocol(), error);
  if (!error) listener->tcp.set_option(asio::socket_base::reuse_address(true), error);
  if (!error && !address.is_v4()) listener->tcp.set_option(asio::ip::v6_only(true), error);
  if (!error) listener->tcp.bind(endpoint, error);
  if (!error) listener->tcp.listen(asio::socket_base::max_listen_connections, error);
  if (error) {
    const std::string protocol = listener->certificate ? "HTTPS" : "HTTP";
    const std::string choose = listener->certificate ? "choose another for https" : "choose another with --http";
    std::string cure = "check the address and try again";
    if (error == asio::error::address_in_use) {
      cure = "another program has this port: " + choose + ", or find it with `ss -ltnp`";
    } else if (error.value() == EADDRNOTAVAIL) {
      cure = "this machine has no such address: `ip addr` lists those it has";
    } else if (error == asio::error::access_denied) {
      cure = "ports below 1024 need privileges: " + choose;
    }
    return fail(Errc::io, "cannot listen for " + protocol + " on " + to_string(address) + ": " + error.message(),
                cure);
  }
  Address bound = address;
  bound.port = listener->tcp.local_endpoint(error).port();
  state_->listeners.push_back(listener);
  state_->accept(listener);
  return bound;
}

Result<void> Server::listen_unix(const std::string& path) {
  auto made = open_unix(path);
  if (!made) return Failure(made.error());
  const auto listener = std::make_shared<State::Listener>(state_->loop);
  listener->path = path;
  listener->take(*std::move(made));
  state_->listeners.push_back(listener);
  state_->accept(listener);
  state_->watch();
  return {};
}

void Server::check_again() {
  const auto connections = state_->connections;
  for (const auto& connection : connections) connection->check_again();
}

void Server::stop(std::chrono::milliseconds grace, std::function<void()> done) {
  state_->stopping = true;
  state_->watch_timer.cancel();
  state_->stopped = std::move(done);
  state_->close_listeners();
  const auto connections = state_->connections;
  for (const auto& connection : connections) connection->wind_down();
  state_->stop_timer.expires_after(grace);
  state_->stop_timer.async_wait([state = state_](const error_code& cancelled) {
    if (cancelled) return;
    const auto rest = state->connections;
    for (const auto& connection : rest) connection->close();
  });
  state_->maybe_stopped();
}

const ServerCounters& Server::counters() const { return state_->counters; }

}  // namespace hearsay::http
