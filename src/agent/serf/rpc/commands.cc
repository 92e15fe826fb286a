#include "agent/serf/rpc/commands.h"

#include <boost/asio/steady_timer.hpp>
#include <vector>

#include "agent/serf/rpc/filters.h"
#include "agent/serf/rpc/stats.h"
#include "base/base64.h"
#include "hearsay/coordinates.h"
#include "hearsay/events.h"
#include "rpc/response.h"
#include "runtime/disk/file.h"

namespace hearsay::agent::serf_rpc {
namespace {

constexpr std::chrono::seconds kInsistFor{5};
constexpr std::chrono::milliseconds kInsistPause{50};
// Longer than it takes to find a failure.
constexpr std::chrono::minutes kForcedFor{1};

template <class T>
std::string error_text(const Result<T>& result) {
  return result ? std::string() : describe(result.error());
}

rpc::KeyReport make_key_report(const std::vector<KeyAnswer>& answers) {
  rpc::KeyReport report;
  for (const KeyAnswer& answer : answers) {
    ++report.asked;
    if (answer.result == KeyAnswer::Result::silent) continue;
    ++report.answered;
    if (answer.result == KeyAnswer::Result::failed) ++report.failed;
    if (!answer.message.empty()) report.messages[answer.member] = answer.message;
    for (const std::string& key : answer.keys) ++report.keys[key];
  }
  return report;
}

// In Serf's words, if members were asked.
std::string key_error(const rpc::KeyReport& report, const Result<std::uint32_t>& done) {
  const std::string of_all = "/" + std::to_string(report.asked) + " nodes reported ";
  if (report.failed > 0) return std::to_string(report.failed) + of_all + "failure";
  if (report.answered < report.asked) return std::to_string(report.answered) + of_all + "success";
  return error_text(done);
}

}  // namespace

void Commands::insist(std::function<void(Ended)> attempt, Ended ended, Clock::time_point until) {
  attempt([weak = weak_from_this(), attempt, ended = std::move(ended), until](const Result<void>& result) {
    const auto self = weak.lock();
    if (!self) return;
    if (result || result.error().code != Errc::wrong_state || Clock::now() >= until) return ended(result);
    auto timer = std::make_shared<boost::asio::steady_timer>(self->agent_.loop, kInsistPause);
    timer->async_wait([timer, weak, attempt, ended, until](const boost::system::error_code&) {
      if (const auto again = weak.lock()) again->insist(attempt, ended, until);
    });
  });
}

void Commands::run(const rpc::Client& client, std::uint64_t /*seq*/, const rpc::Event& request) {
  const auto fire = [this, event = FireEvent{request.name, request.payload, request.coalesce}](const Ended& ended) {
    agent_.cluster.ask(event, [ended](const Result<FiredEvent>& fired) {
      if (!fired) return ended(Failure(fired.error()));
      ended({});
    });
  };
  insist(
      fire, [client](const Result<void>& fired) { client->respond(error_text(fired)); }, Clock::now() + kInsistFor);
}

void Commands::run(const rpc::Client& client, std::uint64_t /*seq*/, const rpc::ChangeTags& request) {
  if (const std::string& file = agent_.live.config().tags_file; !file.empty()) {
    if (const auto writable = disk::check_writable(file, "tags_file"); !writable)
      return client->respond(error_text(writable));
  }
  TagChange change{false, request.set, request.remove};
  std::erase_if(change.remove, [&](const std::string& tag) { return change.set.contains(tag); });
  insist([this, change](const Ended& ended) { agent_.live.change_tags(change, ended); },
         [this, client](const Result<void>& changed) {
           if (!changed) return client->respond(error_text(changed));
           agent_.when_saved([client] { client->respond(); });
         },
         Clock::now() + kInsistFor);
}

// In Serf this never fails. A member that has just died counts as left once it is found dead.
void Commands::run(const rpc::Client& client, std::uint64_t /*seq*/, const rpc::ForceLeave& request) {
  agent_.cluster.force_leave(
      request.node, request.prune, [weak = weak_from_this(), client, request](const Result<std::uint32_t>& done) {
        const auto self = weak.lock();
        if (!self) return;
        if (!done && done.error().is_forbidden) return client->respond(describe(done.error()));
        const bool waits = !done && done.error().code == Errc::wrong_state;
        if (waits) {
          std::erase_if(self->forced_, [](const auto& entry) { return entry.second.until < Clock::now(); });
          self->forced_[request.node] = {request.prune, Clock::now() + kForcedFor};
        }
        if (!done)
          self->agent_.log.info("Serf's RPC: force-leave: " + done.error().cause +
                                (waits ? "; it counts as left if it fails within a minute" : ""));
        client->respond();
      });
}

void Commands::on_notice(const Notice& notice) {
  using What = MemberChange::What;
  const auto* change = notice.as<MemberChange>();
  const auto found = change == nullptr ? forced_.end() : forced_.find(change->member.name);
  if (found == forced_.end()) return;
  if (change->what == What::suspected || change->what == What::confirmed || change->what == What::excused ||
      change->what == What::leaving)
    return;
  const Forced forced = found->second;
  forced_.erase(found);
  if ((change->what == What::failed || change->what == What::left) && Clock::now() < forced.until)
    agent_.cluster.force_leave(change->member.name, forced.prune, [](const Result<std::uint32_t>&) {});
}

// Our node has a setting where Serf has a flag of the join.
void Commands::set_replay(bool replay, std::function<void()> then) {
  const AgentConfig& config = agent_.live.config();
  Config node = config.node;
  node.contact.seeds = seeds_of(config);
  node.events.replay = replay || config.node.events.replay;
  agent_.cluster.reconfigure(std::move(node), [weak = weak_from_this(), then = std::move(then)](const auto&) {
    if (!weak.expired()) then();
  });
}

void Commands::run(const rpc::Client& client, std::uint64_t /*seq*/, const rpc::Join& request) {
  if (request.peers.empty()) return client->respond({}, rpc::encode_joined(0));
  const auto join = [this, weak = weak_from_this(), client, request] {
    agent_.cluster.join(request.peers,
                        [weak, client, replay = request.replay](const Result<std::uint32_t>& joined) {
                          if (const auto self = weak.lock(); self && replay) self->set_replay(false, [] {});
                          client->respond(error_text(joined), rpc::encode_joined(joined ? *joined : 0));
                        });
  };
  if (!request.replay) return join();
  set_replay(true, join);
}

void Commands::run(const rpc::Client& client, std::uint64_t /*seq*/, const rpc::Members& request) {
  auto filter = MemberFilter::read(request);
  if (!filter) return client->respond(error_text(filter), rpc::encode_members({}));
  agent_.cluster.members([client, filter = *std::move(filter)](const Cluster::Members& members, Now) {
    std::vector<const Member*> taken;
    for (const Member& member : *members) {
      if (filter.takes(member)) taken.push_back(&member);
    }
    client->respond({}, rpc::encode_members(taken));
  });
}

void Commands::run(const rpc::Client& client, std::uint64_t /*seq*/, const rpc::Leave& /*request*/) {
  agent_.cluster.leave([weak = weak_from_this(), client](const Result<std::uint32_t>& left) {
    const auto self = weak.lock();
    if (!self) return;
    // Unreachable: no other member was heard from, but this node has left.
    if (!left && left.error().code != Errc::unreachable) return client->respond(error_text(left));
    self->agent_.when_saved([client, on_left = self->agent_.on_left] {
      client->respond();
      on_left();
    });
  });
}

void Commands::run(const rpc::Client& client, std::uint64_t /*seq*/, const rpc::Keys& request) {
  auto key = base::from_base64(request.key);
  if (!key) return client->respond("the key is not base64; use the output of `serf keygen`", rpc::encode_keys({}));
  agent_.cluster.manage_keys(request.action, *std::move(key), false,
                             [client](const Result<std::uint32_t>& done, const std::vector<KeyAnswer>& answers) {
                               const rpc::KeyReport report = make_key_report(answers);
                               client->respond(key_error(report, done), rpc::encode_keys(report));
                             });
}

void Commands::run(const rpc::Client& client, std::uint64_t /*seq*/, const rpc::Stats& /*request*/) {
  agent_.cluster.info([weak = weak_from_this(), client](const NodeInfo& info, const SocketCounters&, Now) {
    if (const auto self = weak.lock())
      client->respond({}, rpc::encode_stats(make_stats(info, self->agent_.live.config())));
  });
}

void Commands::run(const rpc::Client& client, std::uint64_t /*seq*/, const rpc::GetCoordinate& request) {
  std::optional<Coordinate> coordinate;
  if (!request.node.empty()) coordinate = agent_.cluster.read(ReadCoordinate{request.node});
  client->respond({}, rpc::encode_coordinate(coordinate));
}

}  // namespace hearsay::agent::serf_rpc
