// Join and leave intents (Serf serf.go handleNodeJoinIntent, handleNodeLeaveIntent) tell why a member disappears. A
// member that announced its leave and then dies has left. Without an announcement, it has failed.
//
// Intents travel apart from membership changes, and may arrive first. So intents about unknown members are kept for
// a while. If there is a leave intent about ourselves that we did not send, we refute it with a join intent.
//
// A prune is remembered for as long as others may list the member as failed (table/prunes), and travels with the
// tables. A join intent with a later time ends it. So a pruned member that still runs is told, and announces one.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/timers.h"
#include "membership/component/context.h"
#include "membership/component/lamport_clock.h"
#include "membership/serf/signed_leaves.h"
#include "wire/prunes.h"
#include "wire/serf.h"

namespace hearsay::serf {

// The first join intent after a start gets a time this much later than the clock. The node that we joined may not
// yet know the leave of our previous run. If a leave and a join have the same time, the leave wins for ever.
inline constexpr std::uint64_t kFirstJoinGap = 16;
// At most this many intents about unknown members are kept.
inline constexpr std::size_t kBufferedMax = 1024;
// A member that is forgotten early (see join/reap.h) counts as pruned for this long. Otherwise late rumors would
// bring it back, and zones that have missed its end would never hear of it.
inline constexpr Duration kEarlyPruneKept = std::chrono::minutes(10);

// The time at which a leave counts, if a message says that a member is leaving or has left at `told`. Serf's tables
// also list a leave in progress with the leave's time, where it looks like a join. So a leave must win against a
// join of the same time, and against a failure; then it counts one later. Serf adds one to every time from a table.
// If two tables exchange a leave, they would date it later and later, until it beats the member's return. A member
// that has returned has no intent until it announces one. The old leave does not count against it.
LamportTime time_of_leave(LamportTime told, LamportTime held, table::Intent intent, bool up);

class Intents {
 public:
  explicit Intents(component::LamportClock& clock) : clock_(&clock) {}

  void on_message(component::Context& context, const component::Origin& origin, const wire::JoinIntent& intent);
  void on_message(component::Context& context, const component::Origin& origin, const wire::LeaveIntent& intent);
  // Call if a push/pull lists the member as left. `told` is its status time there.
  void on_left(component::Context& context, const component::Origin& origin, std::string_view name,
               LamportTime told);
  void take_signature(component::Context& context, const component::Origin& origin,
                      const wire::LeaveIntent& leave) const;
  // Call with Serf's part of a push/pull, before the table is merged.
  void take_signed_leaves(component::Context& context, const component::Origin& origin, ByteView state);
  // Call for each prune in a push/pull.
  void on_pruned(component::Context& context, const component::Origin& origin, const wire::Prune& prune);
  // Gossips that we have joined, at the clock's present time or later.
  void announce_join(component::Context& context);
  // This node may have signed its leave in an earlier run, and anybody can replay that until it announces a join.
  // It has not, if the others have found it first.
  bool must_end_earlier_leave(const component::Context& context) const;
  // Gossips that we are leaving.
  void announce_leave(component::Context& context);
  // Gossips a leave in a member's name. Returns the reason if that is not allowed.
  std::optional<Error> force_leave(component::Context& context, std::string_view name, bool prune);
  // Call when a zone is cut off or back. Gateways compare only the members that are up, and a new gateway knows no
  // others. So a zone would never learn of the leaves that were forced while it was away.
  void repeat_forced_leaves(component::Context& context);
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  void on_time(component::Context& context);
  Time next_deadline() const {
    return first_of(expire_.next_deadline(), returns_in_doubt_.next_deadline(), prune_expires_);
  }
  std::size_t kept() const { return kept_.size(); }
  const SignedLeaves& signed_leaves() const { return signed_leaves_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(kept_, expire_, has_joined_);
  }

 private:
  struct Kept {
    LamportTime time;
    table::Intent intent = table::Intent::none;
    template <class Archive>
    void fields(Archive& archive) {
      archive(time, intent);
    }
  };
  // time_of_leave() with what we know of the member.
  static LamportTime counted(const component::Context& context, std::string_view name, LamportTime told);
  bool has_joined_since(const component::Context& context, std::string_view name, LamportTime time) const;
  // True if it was new; then pass it on.
  bool take(component::Context& context, const component::Origin& origin, const table::IntentClaim& intent);
  // Records the prune and applies it, unless the member has joined since.
  void remember(component::Context& context, std::string_view name, LamportTime time, Duration keep,
                const Evidence& evidence);
  void renew_undone_leaves(component::Context& context);
  void prune(component::Context& context, const component::Outcome& outcome);
  bool keep(component::Context& context, const table::IntentClaim& intent);

  component::LamportClock* clock_;
  SignedLeaves signed_leaves_;
  std::map<std::string, Kept, std::less<>> kept_;
  base::Timers<std::string> expire_;  // of the kept intents
  // When this node forced each member to leave, and when it checks those that are listed again.
  std::map<std::string, Time, std::less<>> forced_at_;
  base::Timers<std::string> returns_in_doubt_;
  Time prune_expires_ = kNever;
  bool has_joined_ = false;  // and announced it, since the start
};

}  // namespace hearsay::serf
