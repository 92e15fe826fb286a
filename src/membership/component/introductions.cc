#include "membership/component/introductions.h"

#include <algorithm>
#include <iterator>

#include "membership/component/stopped.h"

namespace hearsay::component {
namespace {

// Newcomers that are introduced can tell the others about the rest.
constexpr std::size_t kIntroducedMax = 3;
constexpr std::size_t kIntroducedToMax = 6;

std::vector<MemberId> running_peers(const Context& context) {
  const table::MemberTable& members = context.members;
  std::vector<MemberId> peers;
  std::ranges::copy_if(members.nearby(), std::back_inserter(peers), [&](MemberId id) {
    return !members.is_self(id) && members.row(id).verdict == table::Verdict::alive &&
           !members.is_unreachable(id) && !seems_stopped(members, context.now.steady, id);
  });
  return peers;
}

// The latest first.
std::vector<MemberId> newcomers_among(const Context& context, std::vector<MemberId> peers) {
  const table::MemberTable& members = context.members;
  const auto joined_at = [&](MemberId id) { return members.row(id).status_since; };
  // Saved peers are as old as this node's own row.
  const Time since = std::max(joined_at(members.self()), context.now.steady - kNewcomerAge);
  std::erase_if(peers, [&](MemberId id) { return joined_at(id) <= since; });
  std::ranges::stable_sort(peers, std::greater(), joined_at);
  peers.resize(std::min(peers.size(), kIntroducedMax));
  return peers;
}

}  // namespace

Introductions pick_introductions(const Context& context) {
  const table::MemberTable& members = context.members;
  if (!table::is_up(members.self_row().verdict)) return {};
  std::vector<MemberId> peers = running_peers(context);
  std::vector<MemberId> newcomers = newcomers_among(context, peers);
  // Those that were heard last are the likeliest to keep running.
  std::ranges::stable_sort(peers, std::greater(), [&](MemberId id) { return members.row(id).last_contact; });
  peers.resize(std::min(peers.size(), kIntroducedToMax));
  return {std::move(newcomers), std::move(peers)};
}

}  // namespace hearsay::component
