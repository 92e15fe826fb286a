#include "rpc/server.h"
#include "runtime/net/client_listener.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <map>
#include <tuple>
#include <utility>

namespace hearsay::rpc {
namespace asio = boost::asio;

// Clients compare these errors letter by letter, so they are Serf's.
struct Server::State final : Connection::Owner {
  enum class Stage : std::uint8_t { connected, greeted, trusted };

  State(asio::io_context& the_loop, net::Fd fd, std::string the_key, Handler& the_handler)
      : loop(the_loop), address(net::local_address(fd.get())), key(std::move(the_key)), handler(the_handler) {
    listener.emplace(loop, std::move(fd), sockets, std::bind_front(&State::on_client, this),
                     [this](const std::string& why) { handler.on_warning("cannot accept a client: " + why); });
  }

  void on_client(Connection::Socket socket, const Address& peer) {
    if (clients.size() >= kConnectionsMax && !make_room()) {
      ++counters.disconnected;
      return handler.on_warning("refused " + to_string(peer) + ": " + std::to_string(kConnectionsMax) +
                                " clients have streams already");
    }
    ++counters.connections;
    const auto client = std::make_shared<Connection>(std::move(socket), peer, *this);
    clients.emplace(client, Stage::connected);
    client->start();
  }

  bool make_room() {
    const Client least =
        std::ranges::min_element(clients, {}, [&](const auto& client) {
          return std::tuple(handler.has_streams(client.first), client.second, client.first->since());
        })->first;
    if (handler.has_streams(least)) return false;
    least->abandon();
    on_closed(least, "it was idle, and " + std::to_string(kConnectionsMax) + " clients are connected");
    return true;
  }

  void on_request(const Client& client, Request request) override {
    ++counters.requests;
    Stage& stage = clients.at(client);
    if (const auto* handshake = std::get_if<Handshake>(&request.body)) {
      if (handshake->version != 1) return client->respond("Unsupported IPC version");
      if (stage != Stage::connected) return client->respond("Handshake already performed");
      stage = key.empty() ? Stage::trusted : Stage::greeted;
      return client->respond();
    }
    if (stage == Stage::connected) {
      client->respond("Handshake required");
      return client->close("it began without a handshake");
    }
    if (std::holds_alternative<Unknown>(request.body)) {
      client->respond("Unsupported command");
      return client->close("Serf has no command \"" + request.command.substr(0, 40) + "\"");
    }
    if (const auto* auth = std::get_if<Auth>(&request.body)) {
      if (auth->key.size() == key.size() && CRYPTO_memcmp(auth->key.data(), key.data(), key.size()) == 0) {
        handler.drop_role(client);
      } else if (!handler.give_role(client, auth->key)) {
        return refuse(client, "Invalid authentication token",
                      key.empty() ? "a key, but serf_rpc_auth is not set" : "a key that is not serf_rpc_auth");
      }
      stage = Stage::trusted;
      return client->respond();
    }
    if (stage != Stage::trusted && handler.give_role(client, "")) stage = Stage::trusted;
    if (stage != Stage::trusted)
      return refuse(client, "Authentication required", "no key; give it that of serf_rpc_auth (serf -rpc-auth)");
    handler.on_request(client, std::move(request));
    limit_unsent();
  }

  void refuse(const Client& client, std::string_view error, const std::string& shown) {
    ++counters.unauthorized;
    handler.on_warning(to_string(client->peer()) + " shows " + shown);
    client->respond(error);
  }

  void on_closed(const Client& client, const std::string& why) override {
    clients.erase(client);
    handler.on_closed(client);
    if (why.empty()) return;
    ++counters.disconnected;
    handler.on_warning("disconnected " + to_string(client->peer()) + ": " + why);
  }

  void limit_unsent() {
    std::size_t all = 0;
    for (const auto& [client, stage] : clients) all += client->unsent();
    while (all > kAllUnsentBytesMax) {
      const Client& last =
          std::ranges::max_element(clients, {}, [](const auto& client) { return client.first->unsent(); })->first;
      all -= last->unsent();
      last->close("it does not read what it asked for");
    }
  }

  asio::io_context& loop;
  const Address address;
  std::string key;
  Handler& handler;
  ServerCounters counters;
  SocketCounters sockets;
  std::map<Client, Stage> clients;
  std::optional<net::ClientListener> listener;
};

Result<std::unique_ptr<Server>> Server::start(asio::io_context& loop, const Address& listen, std::string key,
                                              Handler& handler) {
  auto fd = net::open_listener(listen);
  if (!fd) return Failure(fd.error());
  auto state = std::make_unique<State>(loop, std::move(*fd), std::move(key), handler);
  return std::unique_ptr<Server>(new Server(std::move(state)));
}

Server::Server(std::unique_ptr<State> state) : state_(std::move(state)) {}

Server::~Server() {
  state_->listener.reset();
  for (const auto& [client, stage] : state_->clients) client->abandon();
}

void Server::set_key(const std::string& key) {
  if (std::exchange(state_->key, key) == key) return;
  for (const auto& [client, stage] : state_->clients) client->close("serf_rpc_auth has changed");
}

void Server::limit_unsent() { state_->limit_unsent(); }

Address Server::bound() const { return state_->address; }

ServerCounters Server::counters() const {
  ServerCounters counters = state_->counters;
  counters.connections_open = state_->clients.size();
  return counters;
}

}  // namespace hearsay::rpc
