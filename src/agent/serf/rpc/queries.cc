#include "agent/serf/rpc/queries.h"

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <set>
#include <string_view>
#include <utility>

#include "hearsay/queries.h"
#include "rpc/response.h"
#include "services/queries/queries.h"

namespace hearsay::agent::serf_rpc {
namespace {

constexpr std::size_t kQueriesPerClientMax = 256;
constexpr std::uint8_t kRelayFactorMax = 5;

bool can_answer(const Member& member) { return member.status != Status::failed && member.status != Status::left; }

}  // namespace

class Queries::Running : public std::enable_shared_from_this<Running> {
 public:
  Running(Queries& owner, rpc::Client client, std::uint64_t seq)
      : owner_(owner), client_(std::move(client)), seq_(seq), timer_(owner.loop_) {}
  ~Running() {
    if (withdraw) withdraw();
  }
  Running(const Running&) = delete;
  Running& operator=(const Running&) = delete;

  // The query was not refused.
  void begin() {
    if (std::exchange(begun_, true)) return;
    client_->respond();
    timer_.expires_after(timeout);
    timer_.async_wait([weak = weak_from_this()](const boost::system::error_code&) {
      const auto self = weak.lock();
      if (!self) return;
      self->client_->push(self->seq_, rpc::encode_query_done());
      self->owner_.forget(self->client_, self.get());
    });
  }
  void pass(const QueryReply& reply) {
    begin();
    client_->push(seq_, rpc::encode_query_reply(reply));
  }
  void end(const Result<QueryEnd>& end) {
    withdraw = nullptr;
    if (end || begun_) return begin();
    client_->respond(describe(end.error()));
    owner_.forget(client_, this);
  }

  Duration timeout{};
  std::function<void()> withdraw;

 private:
  Queries& owner_;
  const rpc::Client client_;
  const std::uint64_t seq_;
  boost::asio::steady_timer timer_;
  bool begun_ = false;
};

void Queries::run(const rpc::Client& client, std::uint64_t seq, const rpc::Query& request) {
  if (request.name.starts_with("_serf_") && (request.name != kPingQuery || !request.payload.empty()))
    return client->respond("Queries cannot contain the '_serf_' prefix");
  auto& all = running_[client];
  if (all.size() >= kQueriesPerClientMax)
    return client->respond(std::to_string(all.size()) +
                           " queries of this connection run already; wait for their end");
  all.push_back(std::make_shared<Running>(*this, client, seq));
  cluster_.members([this, weak = std::weak_ptr(all.back()), request](const Cluster::Members& members, Now) {
    if (const auto running = weak.lock()) ask(running, request, *members);
  });
}

// Serf leaves out named members that are down, and has no limits for the timeout and the relays.
void Queries::ask(const std::shared_ptr<Running>& running, const rpc::Query& request,
                  const std::vector<Member>& members) {
  Query query{request.name, request.payload, {}, request.tags, std::min(request.relays, kRelayFactorMax)};
  query.acks = request.acks;
  const std::set<std::string_view> named(request.nodes.begin(), request.nodes.end());
  for (const Member& member : members) {
    if (can_answer(member) && named.contains(member.name)) query.nodes.push_back(member.name);
  }
  if (!named.empty() && query.nodes.empty()) return running->begin();
  const auto up = static_cast<std::uint32_t>(std::ranges::count_if(members, can_answer));
  running->timeout = query.timeout =
      request.timeout == Duration{}
          ? services::query_timeout(live_.config().node.swim.gossip_interval, up)
          : std::clamp<Duration>(request.timeout, std::chrono::milliseconds(1), kQueryTimeoutMax);
  const std::weak_ptr weak = running;
  running->withdraw = cluster_.ask(
      query,
      [weak](const Result<QueryEnd>& end) {
        if (const auto self = weak.lock()) self->end(end);
      },
      [weak](const QueryReply& reply) {
        if (const auto self = weak.lock()) self->pass(reply);
      });
  // The node takes commands in order. So when it answers this one, it has refused the query or begun it.
  cluster_.members([weak](const Cluster::Members&, Now) {
    if (const auto self = weak.lock()) self->begin();
  });
}

void Queries::forget(const rpc::Client& client, const Running* running) {
  auto& all = running_[client];
  std::erase_if(all, [&](const auto& query) { return query.get() == running; });
  if (all.empty()) running_.erase(client);
}

}  // namespace hearsay::agent::serf_rpc
