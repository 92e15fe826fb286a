// Joins again when no member has sent a datagram for a long time.
//
// Members ignore the datagrams of a node that they do not know. So if all that knew this node have restarted
// without saving it, only another join ends its isolation. join/reconnect would wait until it has declared them
// failed.
//
// A newcomer does not wait at all if the only member that it has heard is gone, or has answered its join after
// leaving. That one may not have told the others of it yet.
#pragma once

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "membership/component/context.h"
#include "membership/component/join_target.h"
#include "membership/component/stopped.h"

namespace hearsay::heartbeat {

// Rounds of silence before the first join, and between two joins.
inline constexpr int kSilentRoundsMax = 8;
inline constexpr int kRoundsBetweenJoins = 2;
// The peer may not have heard yet that some have shut down, so one member may not be enough.
inline constexpr std::size_t kUnheardJoinsMax = 3;

class Rejoin {
 public:
  // A member was heard, or this process could not listen.
  void on_heard(Time now) { heard_ = now; }

  void on_outcome(const component::Context& context, const component::Outcome& outcome) {
    const table::MemberTable& members = context.members;
    if (!outcome.accepted() || !members.contains(outcome.member) || members.arrival().joined_at == kNever) return;
    const bool was_heard = outcome.member == first_peer_ || members.row(outcome.member).last_contact != Time{};
    if (was_heard && !component::may_be_running(members, outcome.member)) has_lost_contact_ = true;
  }

  // Call it when the table has the answer.
  void on_join_answer(component::Context& context, std::string_view peer) {
    const MemberId id = context.members.find(peer);
    if (std::exchange(has_joined_, true)) return;
    first_peer_ = id;
    if (component::may_be_running(context.members, id)) return;
    if (table::is_up(context.members.self_row().verdict)) join_unless_heard(context);
  }

  // Call it at least once in each round, which takes at most `round`.
  void on_round(component::Context& context, Duration round) {
    const table::MemberTable& members = context.members;
    const Time now = context.now.steady;
    const bool has_lost_contact = std::exchange(has_lost_contact_, false);
    if (members.up() <= 1 || !table::is_up(members.self_row().verdict)) return on_heard(now);
    const bool is_silent = now - heard_ >= kSilentRoundsMax * round && now - joined_ >= kRoundsBetweenJoins * round;
    if (is_silent) {
      joined_ = now;
      context.out.join({component::join_target(members, next_peer(members))});
    } else if (has_lost_contact) {
      join_unless_heard(context);
    }
  }

  template <class Archive>
  void fields(Archive& archive) {
    if (joined_ != Time{}) archive(joined_, next_);
  }

 private:
  static void join_unless_heard(component::Context& context) {
    const table::MemberTable& members = context.members;
    std::vector<MemberId> unheard;
    for (const MemberId id : members.nearby()) {
      if (members.is_self(id) || !component::may_be_running(members, id)) continue;
      if (members.row(id).last_contact != Time{}) return;
      if (unheard.size() < kUnheardJoinsMax) unheard.push_back(id);
    }
    for (const MemberId id : unheard) context.out.join({component::join_target(members, id)});
  }

  // A member that has said farewell may be back without knowing this node, but it is the last choice.
  // REQUIRES: another member is up.
  MemberId next_peer(const table::MemberTable& members) {
    const auto is_running_peer = [&](MemberId id) {
      return !members.is_self(id) && component::may_be_running(members, id);
    };
    const bool has_running_peer = std::ranges::any_of(members.order(), is_running_peer);
    for (;;) {
      const MemberId id = members.order()[next_++ % members.order().size()];
      if (is_running_peer(id)) return id;
      if (!has_running_peer && !members.is_self(id) && table::is_up(members.row(id).verdict)) return id;
    }
  }

  MemberId first_peer_;  // it has answered the first join, which does not count as a contact in the table
  Time heard_{};
  Time joined_{};
  std::size_t next_ = 0;
  bool has_lost_contact_ = false;
  bool has_joined_ = false;
};

}  // namespace hearsay::heartbeat
