#include "http/server.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/write.hpp>
#include <cerrno>
#include <climits>

#include "http/connection.h"
#include "http/silence.h"
#include "http/unix_socket.h"
#include "runtime/net/background_task.h"
#include "runtime/net/client_listener.h"

namespace hearsay::http {
namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr std::chrono::seconds kWatchInterval{5};
constexpr std::chrono::seconds kRepairPatience{30};
// Connections that waiting reads leave to other requests.
constexpr std::size_t kOrdinaryConnections = 256;
// Descriptors that HTTP leaves to gossip, checks and files.
constexpr int kDescriptorsKept = 2048;
constexpr int kCheckedAtOnce = 64;

// Closes the connection whose client is least likely to miss it. False: there is none.
bool make_room(Clients& clients, const Response& refusal) {
  for (Clients::Queue* queue : {&clients.idle, &clients.uploading, &clients.idle_watchers}) {
    // A watcher between two reads keeps its place.
    if (queue->empty() || (queue == &clients.idle_watchers && clients.watchers <= clients.waiting_max)) continue;
    queue->front()->turn_away(refusal);
    return true;
  }
  return false;
}

// Gives the socket the lowest free descriptor.
void renumber(Transport::Socket& socket) {
  error_code error;
  const auto protocol = socket.local_endpoint(error).protocol();
  const int lowest = error ? -1 : ::fcntl(socket.native_handle(), F_DUPFD_CLOEXEC, 0);
  if (lowest < 0) return;
  socket.close(error);
  socket.assign(protocol, lowest, error);
  if (error) ::close(lowest);
}

}  // namespace

struct Server::State::Listener {
  struct Repair {
    std::optional<Result<UnixSocket>> made;  // none: the file was in place
  };
  explicit Listener(asio::io_context& loop) : repairs(loop) {}
  std::optional<net::ClientListener> socket;
  CertificateSource certificate;  // null: plaintext
  std::string path;               // of a Unix socket
  UnixSocket file;                // the file at `path`; `socket` owns its descriptor
  std::string error;              // the last reported reason why it could not be made again
  net::BackgroundTask<Repair> repairs;
  const std::shared_ptr<Clients> clients = std::make_shared<Clients>();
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

void EventStream::in_turn(std::function<void()> work) {
  if (const auto connection = connection_.lock()) connection->in_turn(Turns::building, std::move(work));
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
  if (response.status == 404 && on_not_found_) return std::exchange(on_not_found_, nullptr)();
  answered_ = true;
  response.fields.insert(response.fields.end(), fields_.begin(), fields_.end());
  if (const auto connection = connection_.lock()) connection->respond(std::move(response));
}

void Exchange::respond_in_slices(std::string key, std::function<BodyWriter()> begin) {
  if (std::exchange(answered_, true)) return;
  if (const auto connection = connection_.lock())
    connection->respond_in_slices(std::move(key), std::move(begin), std::move(fields_));
}

void Exchange::in_turn(std::function<void()> work) {
  if (const auto connection = connection_.lock()) connection->in_turn(Turns::sending, std::move(work));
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
  if (!connection || !connection->begin_stream(std::move(fields_))) return nullptr;
  return std::make_shared<EventStream>(connection);
}

void Server::State::accept(Listener& listener, net::Fd fd) {
  listener.socket.emplace(loop, std::move(fd), sockets,
                          [this, &listener](auto socket, const Address&) { admit(std::move(socket), listener); });
}

std::shared_ptr<Server::State::Listener> Server::State::make_listener(bool is_local) {
  auto listener = std::make_shared<Listener>(loop);
  Clients& clients = *listener->clients;
  clients.is_local = is_local;
  clients.waiting_max = options.connections_max - std::min(kOrdinaryConnections, options.connections_max / 4);
  rlimit limit{RLIM_INFINITY, RLIM_INFINITY};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  const int descriptors = static_cast<int>(std::min<rlim_t>(limit.rlim_cur, INT_MAX));
  const int kept = std::min(kDescriptorsKept, descriptors / 4);
  // The owner of the Unix socket gets in when the ports are full.
  clients.descriptors_max = descriptors - kept + (is_local ? kept / 4 : 0);
  clients.waiting_descriptors_max = descriptors - kept - kept / 4;
  clients.unread = std::make_shared<Unread>(options.unread_bytes_max);
  clients.builder = std::make_shared<Builder>(loop, turns, clients.unread, options.unread_bytes_max);
  return listener;
}

void Server::State::admit(asio::generic::stream_protocol::socket socket, const Listener& listener) {
  Clients& clients = *listener.clients;
  const auto lacks_descriptors = [&] { return socket.native_handle() >= clients.descriptors_max; };
  if (clients.open >= options.connections_max || lacks_descriptors()) {
    const Response refusal =
        lacks_descriptors()
            ? error_response(503, "too_many_connections", kDescriptorsCause, kDescriptorsCure)
            : error_response(503, "too_many_connections",
                             std::to_string(options.connections_max) + " connections are open, which is the limit",
                             "close some, or ask again later");
    const bool has_room = make_room(clients, refusal);
    if (has_room && lacks_descriptors()) renumber(socket);
    if (!has_room || lacks_descriptors()) {
      ++counters.connections_refused;
      clients.unread->last_shortage = Turns::Clock::now();
      if (clients.uses_tls) return;  // an answer would cost a handshake
      return Transport(std::move(socket))
          .send_and_close(encode_head(refusal, refusal.body.size(), false) + refusal.body);
    }
  }
  ++counters.connections;
  ++counters.connections_open;
  if (listener.path.empty()) ask_when_silent(socket.native_handle());
  const auto connection = std::make_shared<Connection>(shared_from_this(), std::move(socket), listener.clients);
  connections.insert(connection);
  connection->start(listener.certificate);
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
    self->close_gone(nullptr);
    bool has_files = false;
    for (const auto& listener : self->listeners) {
      if (listener->path.empty()) continue;
      has_files = true;
      self->watch_file(listener);
    }
    if (has_files || !self->connections.empty()) self->watch();
  });
}

void Server::State::close_gone(const std::shared_ptr<Connection>& after) {
  turns->add(Turns::sending, [self = shared_from_this(), client = after]() mutable {
    for (int i = 0; i < kCheckedAtOnce; ++i) {
      const auto next = self->connections.upper_bound(client);
      if (next == self->connections.end()) return;
      client = *next;
      if (!client->is_gone()) continue;
      ++self->counters.timeouts;
      client->close();
    }
    self->close_gone(client);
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
    const std::string error = is_back ? "it is there again" : describe(made.error());
    if (is_back) {
      again->file = *std::move(made);
      accept(*again, std::move(again->file.fd));
    }
    if (options.warn && (is_back || error != again->error))
      options.warn("somebody removed the Unix socket " + again->path + "; " + error);
    again->error = error;
  };
  listener->repairs.run(look, kRepairPatience, take);
}

void Server::State::close_listeners() {
  for (const auto& listener : listeners) {
    listener->socket.reset();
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
  state_->watch_timer.cancel();
  state_->turns->close();
  state_->handler = nullptr;
}

Result<Address> Server::listen(const Address& address, CertificateSource certificate) {
  const auto listener = state_->make_listener(false);
  listener->clients->uses_tls = certificate != nullptr;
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
  asio::ip::tcp::acceptor acceptor(state_->loop);
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(asio::socket_base::reuse_address(true), error);
  if (!error && !address.is_v4()) acceptor.set_option(asio::ip::v6_only(true), error);
  if (!error) acceptor.non_blocking(true, error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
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
  bound.port = acceptor.local_endpoint(error).port();
  state_->listeners.push_back(listener);
  state_->accept(*listener, net::Fd(acceptor.release(error)));
  return bound;
}

Result<void> Server::listen_unix(const std::string& path) {
  auto made = open_unix(path);
  if (!made) return Failure(made.error());
  const auto listener = state_->make_listener(true);
  listener->path = path;
  listener->file = *std::move(made);
  state_->listeners.push_back(listener);
  state_->accept(*listener, std::move(listener->file.fd));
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

const ServerCounters& Server::counters() const {
  state_->counters.accept_errors = state_->sockets.accept_errors;
  return state_->counters;
}

}  // namespace hearsay::http
