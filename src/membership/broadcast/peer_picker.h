// Picks distinct random members to talk to, never ourselves.
//
// Small clusters are shuffled. In large ones a bounded number of members is drawn, because nothing that runs on
// every tick may walk all members. But draws miss rare members: the few that are up after many short lives, or the
// only one that a new node knows to run hearsay. Then the table is walked, so no result means that none is
// eligible.
#pragma once

#include <algorithm>
#include <bit>
#include <functional>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "membership/table/member_table.h"

namespace hearsay::broadcast {

// Up to this many members, the whole table is shuffled.
inline constexpr std::size_t kShuffledMax = 32;
// Random draws per wanted member in larger clusters.
inline constexpr std::size_t kDrawsPerPick = 64;

// Replaces `out` by up to `count` of the members in `order` for which eligible(MemberId, const Row&) holds.
template <class Eligible>
void pick_among(std::span<const MemberId> order, const table::MemberTable& members, base::Rng& rng,
                std::size_t count, Eligible eligible, std::vector<MemberId>& out) {
  out.clear();
  const auto suits = [&](MemberId id) { return !members.is_self(id) && eligible(id, members.row(id)); };
  if (order.size() > kShuffledMax && members.up() >= members.size() / 4) {
    for (std::size_t draws = count * kDrawsPerPick; draws > 0 && out.size() < count; --draws) {
      const MemberId id = order[rng.bounded(order.size())];
      if (suits(id) && !std::ranges::contains(out, id)) out.push_back(id);
    }
    if (!out.empty() || count == 0) return;
  }
  for (const MemberId id : order) {
    if (suits(id)) out.push_back(id);
  }
  rng.shuffle(std::span<MemberId>(out));
  if (out.size() > count) out.resize(count);
}

// The same among the near members: all, unless this node has a zone.
template <class Eligible>
void pick_peers(const table::MemberTable& members, base::Rng& rng, std::size_t count, Eligible eligible,
                std::vector<MemberId>& out) {
  pick_among(members.nearby(), members, rng, count, eligible, out);
}

// Picks a near member that is down and eligible, to see whether it is back. Invalid: none was found. Of many, those
// that went down last are picked most often: the others are mostly machines that were ended for good.
template <class Eligible>
MemberId pick_lost(const table::MemberTable& members, base::Rng& rng, Eligible eligible) {
  std::vector<MemberId> lost;
  if (members.count(Status::failed) <= kShuffledMax) {
    pick_peers(members, rng, 1, eligible, lost);
    return lost.empty() ? MemberId{} : lost.front();
  }
  for (const MemberId id : members.nearby()) {
    if (!members.is_self(id) && eligible(id, members.row(id))) lost.push_back(id);
  }
  if (lost.empty()) return {};
  // The last 1, 2, 4, ... of them are equally likely to be those among which one is drawn.
  const auto halvings = rng.bounded(static_cast<std::uint64_t>(std::bit_width(lost.size())));
  const auto picked = lost.begin() + static_cast<std::ptrdiff_t>(rng.bounded(lost.size() >> halvings));
  // After a restart of this node they all have new verdicts. Only the status remembers when they went down.
  std::ranges::nth_element(lost, picked, std::greater(),
                           [&](MemberId id) { return std::pair(members.row(id).status_since, id); });
  return *picked;
}

}  // namespace hearsay::broadcast
