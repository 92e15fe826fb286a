// Repeats a stream of events over TCP, to each member in turn. Serf agents and earlier releases neither confirm a
// packet nor pull what they lack, and their own repair comes only when they no longer accept the lost event.
//
// A round takes longer in a larger zone. Its lag holds back further events, so that no member's turn comes too
// late.
#pragma once

#include <map>

#include "membership/component/context.h"
#include "services/events/recent.h"

namespace hearsay::services {

// Members accept the last 512 events, and up to 384 may wait to be sent. So a round must not wait for many more.
inline constexpr std::uint64_t kEventTimesPerRound = 64;

// A member whose port refuses gets the events by a comparison after its restart.
inline bool takes_direct_events(const table::MemberTable& members, MemberId id) {
  return members.contains(id) && !members.is_self(id) && table::is_up(members.row(id).verdict) &&
         !members.row(id).refuses;
}

class RepairRounds {
 public:
  // The events up to `last` were sent to each member in packets.
  void on_sent(const component::Context& context, LamportTime last);
  void on_time(component::Context& context, const RecentEvents& recent, LamportTime clock);
  // False: the stream is not one of these.
  bool on_stream_end(StreamId stream) { return open_.erase(stream) > 0; }
  Time next_deadline() const { return first_of(due_, last_round_at_); }
  // How far the clock has moved on since the oldest event that a member still waits for.
  std::uint64_t lag(Time now, LamportTime clock) const;

 private:
  struct Repair {
    LamportTime first;      // the first event that the member is to get
    LamportTime round_end;  // the last event of the round since which it waits
  };
  struct OpenRepair {
    MemberId member;
    LamportTime round_end;
    Time opened_at;
  };
  void begin_round(const component::Context& context);
  bool has_open_repair(MemberId member) const;
  // The member that has waited longest; invalid if none can be served now.
  MemberId next_member() const;

  LamportTime last_{};  // of the latest round
  std::map<MemberId, Repair> waiting_;
  std::map<StreamId, OpenRepair> open_;
  Time due_ = kNever;
  LamportTime sent_{};
  Time last_round_at_ = kNever;  // for the end of a stream
};

}  // namespace hearsay::services
