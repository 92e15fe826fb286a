// Chooses the peers of a round. Live peers are taken from a shuffled cycle, so that everybody is contacted within
// N / fanout rounds. Now and then a failed member and a seed are contacted, too, because otherwise partitions
// would never heal (the rule of Cassandra and chitchat).
#pragma once

#include <cstddef>
#include <vector>

#include "base/rng.h"
#include "membership/table/member_table.h"

namespace hearsay::heartbeat {

// The chance that a round also contacts a failed member. All nodes together make one such contact for each.
double failed_chance(std::uint32_t failed, std::uint32_t live);
// ... and a seed that is not a live peer. Always, if there is no live peer.
double seed_chance(std::size_t seeds, std::uint32_t live, std::uint32_t failed);

class PeerCycle {
 public:
  // Replaces `out` by up to `count` distinct members that are up, never ourselves. At the end of a cycle, the next
  // one begins in a new order, with all members that are up by then. Members that are excused or refuse do not
  // count, or many of them would keep the living from hearing each other. Up to `count` of those come in addition.
  void pick(const table::MemberTable& members, Time now, base::Rng& rng, std::size_t count,
            std::vector<MemberId>& out);
  // Gives a newcomer a turn in the present cycle, or it would wait for the next if members only answer.
  void add(base::Rng& rng, MemberId newcomer);

  template <class Archive>
  void fields(Archive& archive) {
    archive(cycle_, next_);
  }

 private:
  std::vector<MemberId> cycle_;
  std::size_t next_ = 0;
};

}  // namespace hearsay::heartbeat
