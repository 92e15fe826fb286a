#include "agent/member/completeness.h"

#include <numeric>

#include "hearsay/identity.h"
#include "hearsay/readiness.h"

namespace hearsay::agent {

using Level = Completeness::Level;

namespace {

constexpr std::string_view kNoPeer = "this agent has not reached any of its peers";

}  // namespace

void FirstCopy::on_notice(const Notice& notice) {
  if (notice.as<IdentityChanged>() != nullptr) is_revoked_.reset();
}

bool FirstCopy::is_revoked(const Host& host) {
  // A member that waits for its invitation is shut out too, but has no key yet.
  if (!is_revoked_)
    is_revoked_ = host.info().of<IdentityFigures>().shut_out && !host.read(ReadIdentities{}).own_key.empty();
  return *is_revoked_;
}

Completeness FirstCopy::completeness(const Host& host, SharedData data) {
  if (is_revoked(host)) return {Level::revoked, "this member is revoked, so it gets no more updates"};
  if (data == SharedData::members) return of_members(host);
  if (const Completeness copy = of_first_copy(host); copy.level != Level::whole) return copy;
  if ((data == SharedData::keys || data == SharedData::both) && host.read(ReadKvOverflow{}))
    return {Level::overflowing,
            "this agent, or the one that it has copied, has no room for all keys of the cluster (kv.bytes_max); "
            "its log says which"};
  if ((data == SharedData::published || data == SharedData::both) && host.read(ReadStateOverflow{}))
    return {Level::overflowing,
            "this agent has no room for the services and values of all members (state.total_bytes_max)"};
  return {};
}

// The members come with the join, before the first copy. Until then, the agent lists only itself, or other new
// ones.
Completeness FirstCopy::of_members(const Host& host) {
  if (of_first_copy(host).level == Level::whole) return {};  // the usual case, without the cost of info()
  const CopyState copy = host.read(ReadCopyState{});
  if (copy == CopyState::running || copy == CopyState::failing)
    return {Level::partial, "this agent has only met members that may not know the whole cluster"};
  const NodeInfo info = host.info();
  const bool knows_others = std::accumulate(std::begin(info.members), std::end(info.members), 0u) > 1;
  return info.is_seeking && !knows_others ? Completeness{Level::partial, kNoPeer} : Completeness{};
}

Completeness FirstCopy::of_first_copy(const Host& host) {
  constexpr std::string_view kFetching = "this agent is still fetching the cluster's keys, services and leaders";
  if (is_awaited_) return {Level::awaited, kFetching};
  if (is_complete_) return {};
  switch (host.read(ReadCopyState{})) {
    case CopyState::complete:
      is_complete_ = true;
      return {};
    case CopyState::running:
      return {Level::partial, kFetching};
    case CopyState::failing:
      return {Level::partial, "no member has sent this agent the cluster's keys, services and leaders yet"};
    case CopyState::no_peer:
      break;
  }
  // If it was a member before and its peers are down, its disk has all that there is.
  knows_its_cluster_ = knows_its_cluster_ || (was_complete_ && !host.info().is_seeking);
  if (knows_its_cluster_) return {};
  return {Level::partial, kNoPeer};
}

}  // namespace hearsay::agent
