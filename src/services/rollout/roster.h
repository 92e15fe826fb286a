// Who takes part in the rollouts of one prefix, and how each member has gone away. The table of members cannot say
// that: it shows a shutdown as a failure after a while, and a crash as a leave after `force-leave`, and it forgets
// ephemeral members within a second.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "services/rollout/facts.h"
#include "services/rollout/former_participants.h"
#include "services/rollout/leave_witness.h"
#include "services/rollout/own_view.h"

namespace hearsay::services::rollout {

// Keeps Facts::members and Facts::former.
class Roster {
 public:
  explicit Roster(FormerParticipants& former) : former_(&former), view_(former) {}

  // None: the member publishes none any more.
  void on_report(const Context& context, Facts& facts, const std::string& name, std::optional<Report> report);
  // The table has news of a member. REQUIRES: it still has that member.
  void on_outcome(const Context& context, Facts& facts, const component::Outcome& outcome);
  // Another node says how this member has ended (missed_ends.h).
  void on_told_end(const Context& context, Facts& facts, const std::string& name, const OrderlyEnd& end);
  // What this node can tell others. None: nothing.
  std::optional<OrderlyEnd> end_of(const Context& context, const Facts& facts, const std::string& name) const;
  // REQUIRES: the records in `facts` are up to date.
  void refresh(const Context& context, Facts& facts);

 private:
  struct Seen {
    Time changed_at = Time::min();  // its report
    Time phase_at{};
    Time reporting_since{};
    Time absent_since = kNever;
    std::uint32_t incarnation = 0;       // when it was last up
    std::uint32_t farewell_in = 0;       // the incarnation of its last farewell
    bool has_said_farewell = false;      // and has not come back
    bool has_ended_in_order = false;     // since its last report
    bool is_farewell_announced = false;  // see OrderlyEnd::is_announced
    std::uint64_t farewell_run = 0;      // Report::started when it said that
    Time there_since = kNever;           // see Sighting::is_there
    std::uint32_t reported_in = 0;       // its incarnation when its last report came
    // It has restarted in its trial without a farewell, and has not reported since. An orderly end of that run
    // would hide the crash.
    bool has_crashed_unreported = false;
    LeaveWitness leave{};
    std::optional<OrderlyEnd> told_end{};  // only without a report
    Time told_at{};
  };
  // What the table says about a member now.
  struct Sighting {
    MemberId id;  // invalid: the table does not have it
    Status status = Status::left;
    bool is_there = false;  // it is alive and reachable, and publishes a report
  };
  std::optional<OrderlyEnd> saved_end(const Context& context, const Facts& facts, const std::string& name) const;
  std::optional<OrderlyEnd> find_end(const Context& context, const Facts& facts, const std::string& name) const;
  void update_ends(const Context& context, Facts& facts);
  void update_former(const Context& context, Facts& facts);
  void update_awaited(const Facts& facts);
  void observe(const Context& context, const Facts& facts, const std::string& name, Participant& member);
  static void note_restart_or_farewell(const Context& context, const Sighting& sighting, const Participant& member,
                                       Seen& seen);
  static void note_farewell(Seen& seen, const Participant& member, std::uint32_t incarnation, bool is_announced);
  static bool is_back_from_farewell(Time now, const Participant& member, const Seen& seen);
  static Presence presence_of(const table::MemberTable& members, const Sighting& sighting,
                              const Participant& member, const Seen& seen, Duration absent_for);

  FormerParticipants* former_;
  std::map<std::string, Seen> seen_;
  std::set<std::string> awaited_;  // by the last plan, if that was replaced before its end
  std::set<std::string> barred_former_;
  OwnView view_;
};

}  // namespace hearsay::services::rollout
