// Joins again when no member has sent a datagram for a long time.
//
// Members ignore the datagrams of a node that they do not know. So if all that knew this node have restarted
// without saving it, only another join ends its isolation. join/reconnect would wait until it has declared them
// failed.
#pragma once

#include <algorithm>

#include "membership/component/context.h"
#include "membership/component/join_target.h"

namespace hearsay::heartbeat {

// Rounds of silence before the first join, and between two joins.
inline constexpr int kSilentRoundsMax = 8;
inline constexpr int kRoundsBetweenJoins = 2;

class Rejoin {
 public:
  // A member was heard, or this process could not listen.
  void on_heard(Time now) { heard_ = now; }

  // Call it at least once in each round, which takes at most `round`.
  void on_round(component::Context& context, Duration round) {
    const table::MemberTable& members = context.members;
    const Time now = context.now.steady;
    if (members.up() <= 1 || !table::is_up(members.self_row().verdict)) return on_heard(now);
    if (now - heard_ < kSilentRoundsMax * round || now - joined_ < kRoundsBetweenJoins * round) return;
    joined_ = now;
    context.out.join({component::join_target(members, next_peer(members))});
  }

  template <class Archive>
  void fields(Archive& archive) {
    if (joined_ != Time{}) archive(joined_, next_);
  }

 private:
  // REQUIRES: another member is up.
  MemberId next_peer(const table::MemberTable& members) {
    for (;;) {
      const MemberId id = members.order()[next_++ % members.order().size()];
      if (!members.is_self(id) && table::is_up(members.row(id).verdict)) return id;
    }
  }

  Time heard_{};
  Time joined_{};
  std::size_t next_ = 0;
};

}  // namespace hearsay::heartbeat
