#include "agent/serf/rpc/roles.h"

#include "agent/serf/rpc/filters.h"
#include "http/caller.h"
#include "rpc/response.h"

namespace hearsay::agent::serf_rpc {
namespace {

template <class... Bodies>
bool is_one_of(const rpc::Request& request) {
  return (std::holds_alternative<Bodies>(request.body) || ...);
}

Needs needs_of_command(const rpc::Request& request, const Streams& streams) {
  if (const auto* event = std::get_if<rpc::Event>(&request.body))
    return {need_for(Mode::write, Resource::event, event->name)};
  if (const auto* query = std::get_if<rpc::Query>(&request.body))
    return {need_for(Mode::write, Resource::query, query->name)};
  if (const auto* answer = std::get_if<rpc::Respond>(&request.body)) {
    const auto name = streams.name_of_query(answer->id);
    return {name ? need_for(Mode::write, Resource::query, *name) : need_for_some(Mode::write, Resource::query)};
  }
  if (const auto* stream = std::get_if<rpc::Stream>(&request.body)) {
    const auto filter = StreamFilter::read(stream->filter);
    return filter ? filter->needs() : Needs();
  }
  if (is_one_of<rpc::Stop>(request)) return {};
  if (is_one_of<rpc::Members, rpc::GetCoordinate>(request)) return {Need{Mode::read, {Resource::members}}};
  if (is_one_of<rpc::Join, rpc::Leave, rpc::ForceLeave, rpc::ChangeTags>(request))
    return {Need{Mode::write, {Resource::agent}}};
  // The others show secrets: the keys, or the arguments of handlers.
  return {Need{is_one_of<rpc::Monitor>(request) ? Mode::read : Mode::write}};
}

// Serf's clients wait for the body of an answer even after an error.
Bytes empty_answer(const rpc::Request& request) {
  if (is_one_of<rpc::Join>(request)) return rpc::encode_joined(0);
  if (is_one_of<rpc::Members>(request)) return rpc::encode_members({});
  if (is_one_of<rpc::Keys>(request)) return rpc::encode_keys({});
  if (is_one_of<rpc::Stats>(request)) return rpc::encode_stats({});
  return is_one_of<rpc::GetCoordinate>(request) ? rpc::encode_coordinate({}) : Bytes();
}

}  // namespace

Grants ClientRoles::grants_of(const Caller& caller) const {
  if (caller.token.empty()) return access_.roles_of_user(caller.user);
  const auto grants = access_.roles_of_token(caller.token);
  return grants ? *grants : Grants{};
}

bool ClientRoles::give(const rpc::Client& client, const std::string& token) {
  // A second token must not keep the streams of the first one open after that is revoked.
  if (const auto known = callers_.find(client); known != callers_.end()) return known->second.token == token;
  Caller caller{token, token.empty() ? http::user_behind(client->descriptor()) : std::nullopt};
  caller.grants = grants_of(caller);
  return !caller.grants.roles.empty() && callers_.emplace(client, std::move(caller)).second;
}

bool ClientRoles::admit(const rpc::Client& client, const rpc::Request& request, const Streams& streams) const {
  const auto caller = callers_.find(client);
  const auto error =
      caller == callers_.end() ? std::nullopt : caller->second.grants.refusal(needs_of_command(request, streams));
  if (!error) return true;
  access_.note_refusal("Serf's RPC: " + error->cause);
  client->respond("Permission denied: " + describe(*error), empty_answer(request));
  return false;
}

void ClientRoles::set_access(Access access) {
  access_ = std::move(access);
  for (const auto& [client, caller] : callers_) {
    if (grants_of(caller) != caller.grants) client->close("its token was revoked, or its role has changed");
  }
}

}  // namespace hearsay::agent::serf_rpc
