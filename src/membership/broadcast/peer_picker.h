// Picks distinct random members to talk to, never ourselves.
//
// Small clusters are shuffled, so that every eligible member is found. In large ones the number of random draws is
// bounded, because nothing that runs on every tick may walk all members.
#pragma once

#include <algorithm>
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
  if (order.size() <= kShuffledMax) {
    for (const MemberId id : order) {
      if (suits(id)) out.push_back(id);
    }
    rng.shuffle(std::span<MemberId>(out));
    if (out.size() > count) out.resize(count);
    return;
  }
  for (std::size_t draws = count * kDrawsPerPick; draws > 0 && out.size() < count; --draws) {
    const MemberId id = order[rng.bounded(order.size())];
    if (suits(id) && std::ranges::find(out, id) == out.end()) out.push_back(id);
  }
}

// The same among the near members: all, unless this node has a zone.
template <class Eligible>
void pick_peers(const table::MemberTable& members, base::Rng& rng, std::size_t count, Eligible eligible,
                std::vector<MemberId>& out) {
  pick_among(members.nearby(), members, rng, count, eligible, out);
}

}  // namespace hearsay::broadcast
