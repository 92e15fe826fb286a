// Forgets members that failed or left. They are kept for a while, because the table needs to know them if they
// return. Then their rows are removed. That happens early if they have said that they will never return, or if
// there are too many of them.
#pragma once

#include <string>

#include "base/timers.h"
#include "membership/component/context.h"

namespace hearsay::join {

// Nobody waits for a member that has left. Its row only answers late rumors about it, and informs operators.
inline constexpr std::size_t kLeftKeptMax = 512;
// A partition may take away all members at once. So more failed ones are kept if more have ever been up together.
inline constexpr std::size_t kFailedKeptMin = 1000;
// Of members that have joined a zone while it was cut off, and count as up only because it still is.
inline constexpr std::size_t kJoinedDuringCutMax = 512;
// So long after it has gone down. Until then its status can be read, and a wrong verdict is mostly refuted.
inline constexpr Duration kEphemeralKept = std::chrono::seconds(1);
// So long after its zone has fallen silent. Most interruptions of a line are over by then.
inline constexpr Duration kUnreachableEphemeralKept = std::chrono::seconds(30);
// In multiples of crash.pause_max. A zone that can judge a stopped member has done so long before.
inline constexpr int kFarewellOverdue = 10;

class Reap {
 public:
  void on_outcome(component::Context& context, const component::Outcome& outcome);
  void on_zone_changed(component::Context& context);
  void on_time(component::Context& context);
  Time next_deadline() const {
    return first_of(left_.next_deadline(), failed_.next_deadline(), early_.next_deadline(),
                    overdue_.next_deadline());
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(left_, failed_, early_, overdue_, joined_during_cut_, most_up_);
  }

 private:
  void cancel(MemberId member);
  // When an ephemeral member is due to be forgotten; Time{} if it is not.
  Time time_to_forget(MemberId member) const;
  void watch_if_unreachable(component::Context& context, MemberId member, Time kept_until);
  void watch_if_stopped(const component::Context& context, MemberId member);
  void limit_joins_during_cuts(component::Context& context, const component::Outcome& outcome);
  void schedule(const component::Context& context, MemberId member, Status status);
  // Moves the oldest members that are down to early_, while they are too many.
  void make_room(const component::Context& context);
  // Forgets the zones in which nobody is up.
  void make_room_for_zones(const component::Context& context);

  // Every member that is down is in one of these. So is an ephemeral one that is unreachable.
  base::Timers<MemberId> left_;
  base::Timers<MemberId> failed_;
  base::Timers<MemberId> early_;
  base::Timers<MemberId> overdue_;            // members of other zones that have stopped, and still count as up
  base::Timers<MemberId> joined_during_cut_;  // from when each may give way to later ones; nothing happens then
  std::size_t most_up_ = 0;
};

}  // namespace hearsay::join
