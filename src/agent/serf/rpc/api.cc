#include "agent/serf/rpc/api.h"

#include <boost/asio/post.hpp>
#include <utility>
#include <variant>

#include "api/text.h"

namespace hearsay::agent::serf_rpc {
namespace {

constexpr unsigned kWarningsPerMinute = 10;

template <class Runner, class Body>
concept Runs =
    requires(Runner& runner, const rpc::Client& client, const Body& body) { runner.run(client, 0, body); };

}  // namespace

void RpcFigures::fields(Fields& to) const {
  to.number("connections", counters.connections_open, "clients of Serf's RPC that are connected");
  to.number("connections_total", counters.connections, "connections to Serf's RPC");
  to.number("requests_total", counters.requests, "requests of Serf's RPC");
  to.number("unauthorized_total", counters.unauthorized, "requests of Serf's RPC with a wrong key, or none");
  to.number("disconnected_total", counters.disconnected, "clients of Serf's RPC that this agent has disconnected");
}

std::string RpcFigures::line() const {
  return std::to_string(counters.connections_open) + " connected, " + std::to_string(counters.requests) +
         " requests";
}

Result<std::shared_ptr<RpcApi>> RpcApi::start(const AgentParts& agent, QueryDesk& desk) {
  const AgentConfig& config = agent.live.config();
  auto api = std::make_shared<RpcApi>(agent, desk);
  auto server = rpc::Server::start(agent.loop, *config.serf_rpc, config.serf_rpc_auth, *api);
  if (!server) {
    return fail(Errc::io, "serf_rpc: " + server.error().cause,
                server.error().cure + "; if a Serf agent still runs here, end it first");
  }
  api->server_ = *std::move(server);
  agent.log.set_listener([&loop = agent.loop, weak = std::weak_ptr(api)](LogLevel level, std::string_view line) {
    boost::asio::post(loop, [weak, level, time = api::wall_now(), text = std::string(line)] {
      const auto self = weak.lock();
      if (!self) return;
      self->streams_.on_log(level, time, text);
      self->server_->limit_unsent();
    });
  });
  return api;
}

RpcApi::RpcApi(const AgentParts& agent, QueryDesk& desk)
    : log_(agent.log),
      commands_(std::make_shared<Commands>(agent)),
      queries_(agent.loop, agent.cluster, agent.live),
      streams_(agent.cluster, desk) {}

RpcApi::~RpcApi() { log_.set_listener(nullptr); }

void RpcApi::on_request(const rpc::Client& client, rpc::Request request) {
  if (!roles_.admit(client, request, streams_)) return;
  std::visit(
      [&]<class Body>(const Body& body) {
        if constexpr (Runs<Commands, Body>) commands_->run(client, request.seq, body);
        if constexpr (Runs<Queries, Body>) queries_.run(client, request.seq, body);
        if constexpr (Runs<Streams, Body>) streams_.run(client, request.seq, body);
      },
      request.body);
}

void RpcApi::on_closed(const rpc::Client& client) {
  roles_.drop(client);
  queries_.on_closed(client);
  streams_.on_closed(client);
}

void RpcApi::on_notice(const Notice& notice) {
  streams_.on_notice(notice);
  commands_->on_notice(notice);
  server_->limit_unsent();
}

void RpcApi::on_warning(const std::string& line) {
  const auto now = std::chrono::steady_clock::now();
  if (warnings_ == 0 || now >= warnings_since_ + std::chrono::minutes(1)) {
    warnings_since_ = now;
    warnings_ = 0;
  }
  if (++warnings_ > kWarningsPerMinute) return;
  log_.warning("Serf's RPC: " + line +
               (warnings_ == kWarningsPerMinute ? " (for a minute, more of these are only counted)" : ""));
}

}  // namespace hearsay::agent::serf_rpc
