// Who takes part in the rollouts of one prefix, and how each member has gone away. The table of members cannot say
// that: it shows a shutdown as a failure after a while, and a crash as a leave after `force-leave`, and it forgets
// ephemeral members within a second.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "services/rollout/end_witness.h"
#include "services/rollout/facts.h"
#include "services/rollout/former_participants.h"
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
    Time report_dropped_at = Time::min();
    Time absent_since = kNever;
    Time readmitted_until = Time::min();  // see Participant::is_readmitted
    EndWitness end{};
  };
  // What the table says about a member now.
  struct Sighting {
    MemberId id;  // invalid: the table does not have it
    Status status = Status::left;
    bool is_there = false;  // it is alive and reachable, and publishes a report
  };
  // The entry of KnownEnds, unless this node knows better.
  std::optional<OrderlyEnd> known_end(const Context& context, const Facts& facts, const std::string& name) const;
  std::optional<OrderlyEnd> find_end(const Context& context, const Facts& facts, const std::string& name) const;
  void take_ends_from_plan(const Context& context, const Facts& facts);
  void update_ends(const Context& context, Facts& facts);
  void update_former(const Context& context, Facts& facts);
  void update_awaited(const Facts& facts);
  void update_placed(const Context& context, Facts& facts);
  void observe(const Context& context, const Facts& facts, const std::string& name, Participant& member);
  static Presence presence_of(const table::MemberTable& members, const Sighting& sighting,
                              const Participant& member, const Seen& seen, Duration absent_for);

  FormerParticipants* former_;
  std::map<std::string, Seen> seen_;
  std::set<std::string> awaited_;  // by the last plan, if that was replaced before its end
  std::set<std::string> placed_;   // some edition of the plan may have them, and no later one says where they are
  std::string placed_in_;          // the trial of that plan
  std::set<std::string> barred_former_;
  OwnView view_;
};

}  // namespace hearsay::services::rollout
