// /v1/leader and /v1/elections: who leads, redirects to the leader, and leaders that programs announce.
#include "hearsay/leader.h"
#include "agent/api/all.h"
#include "agent/api/views.h"
#include "hearsay/voting.h"

namespace hearsay::agent {
namespace {

api::Leader leader_view(const Leader& leader) {
  return {{leader.name, leader.address, leader.epoch, leader.member, name_of(leader.state), leader.rival},
          leader.leads()};
}

api::Election election_view(const ElectionStatus& election) {
  return {election.name,    election.voters.names, election.voters.number, whole_ms(election.lease),
          election.stands,  election.leads,        election.epoch,         election.voted_for,
          election.support, election.troubles};
}

Error nobody(const std::string& name) {
  return {Errc::not_found, "nobody has ever led \"" + name + "\", as far as this agent knows",
          "`hearsay leader` lists all names; the log of an agent with its [[leader]] says why"};
}

// Returns the part of the target after /v1/leader/NAME/go, without decoding it. Returns none for other paths.
std::optional<std::string> target_at_leader(const std::string& target) {
  std::size_t at = 0;
  for (int slashes = 0; slashes < 4; ++slashes) {
    at = target.find('/', at + (slashes == 0 ? 0 : 1));
    if (at == std::string::npos) return std::nullopt;
  }
  if (target.find('?') < at || target.compare(at, 3, "/go") != 0) return std::nullopt;
  std::string rest = target.substr(at + 3);
  if (!rest.empty() && rest.front() != '/' && rest.front() != '?') return std::nullopt;
  return rest.empty() || rest.front() == '?' ? "/" + rest : rest;
}

void list_leaders(Cluster& cluster, api::Nothing, const ReplyWith<api::LeaderList>& reply) {
  const auto view = [](const auto& all) { return api::LeaderList{list_view(all, &leader_view)}; };
  cluster.ask(ReadLeaders{}, reply.with(view));
}

void list_elections(Cluster& cluster, api::Nothing, const ReplyWith<api::ElectionList>& reply) {
  const auto view = [](const auto& all) { return api::ElectionList{list_view(all, &election_view)}; };
  cluster.ask(ReadElections{}, reply.with(view));
}

void get_leader(Cluster& cluster, const api::LeaderName& request, const ReplyWith<api::Leader>& reply) {
  cluster.ask(ReadLeader{request.name}, [reply, request](const Result<std::optional<Leader>>& found) {
    if (!found || !*found) return reply.fail(found ? nobody(request.name) : found.error());
    reply.send(leader_view(**found));
  });
}

void redirect_to_leader(Cluster& cluster, const http::Request& request, const AnyReply& reply,
                        const Router::Admit& admit) {
  const std::string rest = request.path.substr(api::kRedirectToLeader.prefix().size());
  const std::string name = rest.substr(0, rest.find('/'));
  if (!admit([&] { return Needs{need_for(Mode::read, Resource::leader, name)}; })) return;
  const std::string way = *target_at_leader(request.target);
  cluster.ask(ReadLeader{name}, [reply, name, way](const Result<std::optional<Leader>>& found) {
    if (!found || !*found) return reply.fail(found ? nobody(name) : found.error());
    const Leader& leader = **found;
    if (!leader.leads()) {
      http::Response response =
          http::error_response(503, "no_leader", "nobody leads " + name + " now", "try again in a moment");
      response.fields.emplace_back("Retry-After", "1");
      return reply->respond(std::move(response));
    }
    const bool is_web = leader.address.starts_with("http://") || leader.address.starts_with("https://");
    if (!is_web && leader.address.contains("://")) {
      return reply.fail({Errc::wrong_state,
                         "the leader of " + name + " is at " + leader.address + ", which is not a web address",
                         "ask /v1/leader/" + name + " where it is"});
    }
    std::string there = (is_web ? "" : "http://") + leader.address;
    while (there.back() == '/') there.pop_back();
    http::Response response = response_of(leader_view(leader), 307);
    response.fields.emplace_back("Location", there + way);
    response.fields.emplace_back("Cache-Control", "no-store");
    reply->respond(std::move(response));
  });
}

void announce_leader(Cluster& cluster, const api::LeaderClaim& request, const ReplyWith<api::Leader>& reply) {
  if (request.name.contains('/')) return reply.fail(nobody(request.name));
  TakeLead lead;
  lead.name = request.name;
  lead.address = request.address;
  lead.epoch = request.epoch;
  if (request.lasts_ms != 0) lead.lasts = std::chrono::milliseconds(request.lasts_ms);
  cluster.ask(std::move(lead), reply.with(&leader_view));
}

void resign_leader(Cluster& cluster, const api::Resignation& request, const ReplyWith<api::Resigned>& reply) {
  if (request.name.contains('/')) return reply.fail(nobody(request.name));
  cluster.ask(StepDown{request.name, request.epoch}, reply.with([](const auto&) { return api::Resigned{true}; }));
}

}  // namespace

void add_leader_routes(Router& router, Cluster& cluster) {
  // It comes first, because the paths of the others match it, too.
  router.serve_unread(
      api::kRedirectToLeader,
      [&cluster](const auto& request, const Reply& reply, const auto& admit) {
        redirect_to_leader(cluster, request, AnyReply(reply), admit);
      },
      [](const std::string& target) { return target_at_leader(target).has_value(); });
  router.serve(api::kListLeaders, &list_leaders, cluster);
  router.serve(api::kGetLeader, &get_leader, cluster);
  router.serve(api::kAnnounceLeader, &announce_leader, cluster);
  router.serve(api::kResignLeader, &resign_leader, cluster);
  router.serve(api::kListElections, &list_elections, cluster);
}

}  // namespace hearsay::agent
