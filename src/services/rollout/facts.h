// All that a node knows about the rollouts of one prefix. The decisions are pure functions of it.
#pragma once

#include <map>
#include <optional>

#include "services/rollout/records.h"

namespace hearsay::services::rollout {

// For the report of a member that is up, and has just joined or restarted.
inline constexpr Duration kReportWait = std::chrono::seconds(15);
// Between two steps of a sync that has no task.
inline constexpr Duration kStepMax = std::chrono::seconds(10);
// A member whose turn has come keeps its place for this long. A restart takes less, and after this time a sync
// without its agent has gone back.
inline constexpr Duration kAbsentWait = std::chrono::seconds(12);
// For the first step or heartbeat of a sync whose agent has just started.
inline constexpr Duration kFirstStepMax = std::chrono::seconds(3);
// For the keys of a member that this node has just met.
inline constexpr Duration kRecordsWait = std::chrono::seconds(5);
// For each list of missing members in one report. The others follow when these are skipped.
inline constexpr std::size_t kMissingReportedMax = 16;

enum class Presence : std::uint8_t {
  up,
  unsure,    // it is suspect, or its report has yet to arrive
  down,      // it has fallen silent: it has crashed, or is cut off
  removed,   // the same, and it was forced to leave, is barred, or another member has its address
  stopped,   // its agent says that its sync does not run
  departed,  // it has said itself that it leaves or shuts down; or it runs, and is barred
};

// How a member's run has ended, if that was no crash.
struct OrderlyEnd {
  std::uint64_t run = 0;  // Report::started
  Duration ago{};
  bool has_left = false;  // false: it has shut down, or lost its permission
  // The member has said so itself. Otherwise this is what some node has concluded, which another one that knows
  // more must not believe.
  bool is_announced = false;
  // The member says that this run, its previous one, has ended in order, too. 0: nothing is known of that.
  std::uint64_t run_before = 0;
  // It says that it had begun to apply the version. It may have ended before its report of that was sent.
  bool was_trying = false;
};

// What a member has said after it had lost the permission to report. It is believed only about its own trial.
struct BarredWord {
  std::string failed_in{};                   // a trial
  std::string note{};                        // that failure, or why its agent does not confirm a clean rollback
  std::optional<std::uint64_t> ended_run{};  // Report::started of a run whose sync has gone back
  bool is_still_trying = false;              // says its agent, which has restarted since
};

struct Participant {
  Presence presence = Presence::down;
  Duration absent_for{};  // since it was last up
  std::string zone{};
  Report report{};  // its last one
  BarredWord barred_word{};
  Duration phase_age{};
  Duration reporting_for{};        // without a gap
  std::string wiped_in{};          // a trial that it had begun, and knows nothing of any more
  bool is_reporting = false;       // that report is still published
  bool is_agent_up = false;        // whatever its sync does
  bool is_readmitted = false;      // it has just got its permission back, and its sync has not reported since
  bool has_left = false;           // it has left the cluster, or is forgotten
  bool is_leaving = false;         // it has begun to
  bool has_said_farewell = false;  // it has left or shut down in order, and is not back
  bool may_be_restarting = false;  // its agent has just ended or returned, and its sync was still running
  bool has_hidden_crash = false;   // it went down in its trial, and only its next run has ended in order
  bool is_replaced = false;        // it is down or suspect, and a new member has come since
  bool is_barred = false;          // its role does not allow it to take part
  bool lacks_result = false;      // it has said farewell during its trial, but nothing says how the trial has ended
  bool is_in_unmet_zone = false;  // its zone counts as cut off, and has not been heard since this node joined
  bool is_younger_than_version = false;  // by wall clocks, its last report is of a run that began after the write
  bool is_ephemeral = false;
  bool was_wiped_in_late_turn = false;
  std::uint64_t known_since_start = 0;  // Report::started of the first report that this node has got
  // It has departed. Without a report, this node knows that from its saved leaves, or from another node.
  std::optional<OrderlyEnd> end{};

  bool is_up() const { return presence == Presence::up; }
  bool may_be_up() const { return is_up() || presence == Presence::unsure; }
  // Its agent has ended in order during its turn, but its sync may outlive that.
  bool is_going_back() const {
    return presence == Presence::departed && has_begun(report.phase) && report.phase != Phase::passed &&
           absent_for < kAbsentWait;
  }
  bool is_going_back_from(const std::string& trial) const { return is_going_back() && report.trial == trial; }
  bool is_silent() const { return presence == Presence::down || presence == Presence::removed; }
  // A node that has started since a member went down never gets that member's report.
  bool is_known() const { return !report.prefix.empty(); }
  bool has_departed() const { return presence == Presence::departed || has_ended_unseen(); }
  // Without its report, this node cannot tell whether the member had begun, so it gives it the time to go back.
  bool has_ended_unseen() const { return !is_known() && end; }
  bool may_be_going_back_unseen() const { return has_ended_unseen() && end->ago < kAbsentWait; }
  bool has_departed_unseen() const { return has_ended_unseen() && !may_be_going_back_unseen(); }
  std::uint32_t stage_in(const std::string& trial) const { return report.stage_in(trial); }
  Phase phase_in(const std::string& trial) const { return report.trial == trial ? report.phase : Phase::waiting; }
};

// An agent without a sync (bystanders.h).
struct Bystander {
  enum class State : std::uint8_t {
    steady,     // it is up, in the run that the plan names
    restarted,  // it is up, but knows only what it has saved
    awaited,    // it may still turn up, or what it knows is still on the way
    down,
    gone,  // it has left or shut down, or has got a sync
  };
  State state = State::down;
  std::uint64_t run = 0;  // identifies the present one, if it is up
};

// The rollout of one version, with its records. The same values get another run after another good version.
struct Run {
  std::string version{};  // empty: there is none
  std::string id{};
  std::optional<Plan> plan{};
  Orders orders{};
  std::optional<End> halt{};  // of the present attempt
  // Trials of the same write, from before news of another good version made this run.
  std::set<std::string> other_trials{};
  std::vector<std::string> other_order{};  // of the latest plan among those

  std::string trial() const { return id + "." + std::to_string(orders.attempt); }
};

struct Facts {
  std::string prefix;
  Run present{};                           // of the values under the prefix
  Run good{};                              // of the last version that has passed all stages
  std::set<std::string> once_good{};       // the versions in the history that have passed all stages
  std::set<std::string> suspect_groups{};  // of versions that were stopped since the last good one
  // The names of the groups whose changes the last good version had untried: those that still are, and the others.
  std::set<std::string> untried_groups{};
  std::set<std::string> tried_groups{};
  std::vector<LateEnd> late_ends{};           // the recorded ones of the last good version's present trial
  std::optional<WallTime> good_hurried_at{};  // by a `resume --all` that is still in force
  // The present version is the last good one without some keys. Known only if its plan gives nobody a place.
  bool only_deletes = false;
  bool has_other_run = false;  // the history has one besides the present one, even if it never ended
  Duration version_age{};
  Duration written_ago{};          // by wall clocks, so it may only make a decision more careful
  WallTime wall_time{};            // now; the same holds for this
  std::string writer{};            // of the latest value
  bool may_predate_start = false;  // the latest value may have been written before this node started
  bool sees_writer = true;
  bool may_have_lost_writer = false;  // together with other members, and its silence is not noticed yet
  Duration records_age{};             // since one of them has changed
  Rollout::Cause blocked_by = Rollout::Cause::none;  // nothing can be decided
  std::string blocked_reason{};
  bool lacks_room = false;  // for all keys
  std::map<std::string, Participant> members{};
  bool is_in_minority = false;    // this node has lately lost more members than it still sees
  bool is_cut_off = false;        // it has lost all of them
  bool lacks_own_result = false;  // it was barred in its trial, and its sync has not gone back in order
  bool is_alone = false;          // no other member is up
  // False: since its start, it misses so many members that it cannot know who takes part.
  bool knows_fleet = true;
  bool misses_members = false;        // by its own count, and not only by that of a member that it has joined
  std::vector<std::string> missed{};  // until then: those members, as far as they have been declared failed
  std::set<std::string> missed_by_others{};  // the participants that running members name as such
  // It has restarted without a saved list, as after a leave, and does not know the fleet yet.
  bool lacks_list = false;
  // One reason to miss members: it has left during this rollout, and has met only new members since its start.
  bool may_have_outdated_plan = false;
  std::set<std::string> former{};  // they count as down, although they have no report here (former_participants.h)
  bool has_saved_list = false;
  // That list is empty, because it has no sync, and all participants had left, the writer among them. A node that
  // has left itself saves no leaves.
  bool has_outlived_fleet = false;
  bool has_whole_saved_list = false;  // see FormerParticipants::was_whole
  bool has_census = false;            // a participant that knows the fleet has listed it (census.h)
  bool has_met_old_member = false;    // one that knows the fleet, with or without a sync
  bool has_seen_one_go = false;       // some participant has stopped counting during this run
  // It lacked members until a moment ago. The word of others on who has gone may have arrived before their record
  // of a halt.
  bool awaits_records = false;
  bool awaits_late_records = false;  // the same for the turns of late members
  // The present version has no plan here, and is older than this node's run. So members that were left alone may
  // have tried it, and died of it.
  bool awaits_reports = false;         // some members may yet turn out to be such ones
  std::vector<std::string> unheard{};  // these are down, and this node has no report of them
  // The part of both that this node knows by itself. It reports that, because a newcomer has never seen these
  // members.
  bool awaits_former = false;
  std::vector<std::string> own_unheard{};
  std::map<std::string, Report> bystander_doubts{};  // the same of agents without a sync (doubts.h)
  // A failure of the present version, of which only an agent without the permission tells. It decides nothing.
  std::string unconfirmed_failure{};
  // See unheard_peers.h. Both say when each member was last up.
  std::map<std::string, WallTime> unheard_peers{};
  std::map<std::string, WallTime> dropped_peers{};
  // Members that the plan excludes, of which this node has neither a report nor an end.
  std::set<std::string> unheard_excluded{};
  std::map<std::string, Bystander> bystanders{};  // those that the plan names, or should name
  Participant unknown{};  // what member() returns for any other name; the core has no static objects

  const Participant& member(const std::string& name) const {
    const auto found = members.find(name);
    return found == members.end() ? unknown : found->second;
  }
  // An empty name stands for no version, so it matches nothing.
  bool is_good(const std::string& version) const { return !version.empty() && version == good.version; }
  bool is_present_good() const { return is_good(present.version); }
  // Others may have made one while this node was down.
  bool may_have_unknown_plan() const { return !present.plan && !is_present_good() && may_predate_start; }
  // The run that operators see and control.
  const Run& shown() const { return is_present_good() ? good : present; }
  // An operator has said to continue that run without this member.
  bool is_skipped(const std::string& name) const {
    return (is_present_good() ? good.orders.left_out : present.orders.skipped).contains(name);
  }
};

}  // namespace hearsay::services::rollout
