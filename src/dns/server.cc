#include "dns/server.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <utility>
#include <vector>

#include "dns/connection.h"
#include "runtime/net/client_listener.h"
#include "runtime/net/udp.h"

namespace hearsay::dns {
namespace asio = boost::asio;

struct Server::State final : net::DatagramHandler, Connection::Owner {
  State(asio::io_context& the_loop, net::Bound bound, Handler the_handler, ServerOptions the_options)
      : loop(the_loop),
        address(bound.address),
        handler(std::move(the_handler)),
        options(the_options),
        udp(std::make_shared<net::Udp>(loop, std::move(bound.udp), address, *this, sockets, kQuestionBytesMax)) {
    listener.emplace(loop, std::move(bound.listener), sockets, std::bind_front(&State::on_client, this));
  }

  void on_datagram(const Address& to, const Address& from, ByteView bytes) override {
    if (from.port != 0) answer_datagram(to, from, bytes, true);
  }
  void answer_datagram(const Address& to, const Address& from, ByteView bytes, bool may_wait) {
    const auto outcome = answer(bytes, {Transport::datagram, from, may_wait}, datagram);
    if (!outcome) return;
    if (outcome->wait) {
      return outcome->wait(
          [this, to, from, kept = Bytes(bytes.begin(), bytes.end())] { answer_datagram(to, from, kept, false); });
    }
    ++counters.datagrams;
    udp->send(to, from, datagram);
  }
  // The client has gone, or asks again.
  void on_send_failed(const Address& /*from*/, const Address& /*to*/, NetFault /*error*/) override {}

  void on_client(Connection::Socket socket, const Address& /*peer*/) {
    if (connections.size() >= options.connections_max) {
      ++counters.connections_replaced;
      const auto oldest = *std::ranges::min_element(connections, {}, &Connection::since);
      oldest->close();
    }
    ++counters.connections;
    connections.push_back(std::make_shared<Connection>(std::move(socket), options.idle_timeout, *this));
    connections.back()->start();
  }

  std::optional<Outcome> on_message(ByteView message, bool may_wait, Bytes& out) override {
    auto outcome = answer(message, {Transport::stream, {}, may_wait}, out);
    if (outcome && !outcome->wait) ++counters.streamed;
    return outcome;
  }
  void on_closed(const std::shared_ptr<Connection>& connection, bool timed_out) override {
    std::erase(connections, connection);
    if (timed_out) ++counters.timeouts;
  }

  std::optional<Outcome> answer(ByteView message, const Client& client, Bytes& out) {
    auto outcome = respond(message, client, handler, out);
    if (!outcome || outcome->code == Code::format_error) {
      ++counters.malformed;
    } else if (outcome->code == Code::name_error) {
      ++counters.unknown;
    } else if (outcome->code != Code::no_error) {
      ++counters.refused;
    }
    if (outcome && outcome->truncated) ++counters.truncated;
    return outcome;
  }

  asio::io_context& loop;
  const Address address;
  const Handler handler;
  const ServerOptions options;
  ServerCounters counters;
  SocketCounters sockets;
  Bytes datagram;
  std::vector<std::shared_ptr<Connection>> connections;
  std::shared_ptr<net::Udp> udp;
  std::optional<net::ClientListener> listener;
};

Result<std::unique_ptr<Server>> Server::start(asio::io_context& loop, const Address& listen, Handler handler,
                                              ServerOptions options) {
  auto bound = net::bind_both(listen);
  if (!bound) return Failure(bound.error());
  // Otherwise a client that has gone would make the next call on the socket fail.
  net::keep_messages(bound->udp.get(), false);
  auto state = std::make_unique<State>(loop, std::move(*bound), std::move(handler), options);
  state->udp->start();
  return std::unique_ptr<Server>(new Server(std::move(state)));
}

Server::Server(std::unique_ptr<State> state) : state_(std::move(state)) {}

Server::~Server() {
  state_->udp->close();
  state_->listener.reset();
  while (!state_->connections.empty()) state_->connections.back()->close();
}

Address Server::bound() const { return state_->address; }

ServerCounters Server::counters() const {
  ServerCounters counters = state_->counters;
  counters.connections_open = state_->connections.size();
  counters.malformed += state_->sockets.datagrams_truncated;
  counters.unsent = state_->sockets.datagrams_unsent;
  return counters;
}

}  // namespace hearsay::dns
