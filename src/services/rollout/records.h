// What members write about a rollout, as lines of "field value" (docs/protocol/rollouts.md).
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "hearsay/rollouts.h"
#include "services/rollout/phases.h"

namespace hearsay::services::rollout {

inline constexpr std::size_t kReasonBytesMax = 400;

// A hash of these texts, in 16 digits.
std::string id_of(std::initializer_list<std::string_view> texts);
// The same of keys and their values; empty: there are none.
std::string version_of(const std::map<std::string, std::string>& values);

// As records have it.
inline std::uint64_t unix_ms_of(WallTime time) {
  return static_cast<std::uint64_t>(
      std::max<std::int64_t>(time.time_since_epoch() / std::chrono::milliseconds(1), 0));
}

inline std::string report_key(const std::string& prefix) {
  return std::string(kRolloutReportPrefix) + id_of({prefix});
}

// Release 0.4 writes no format. Its members neither confirm the first stage nor take turns after the last one.
inline constexpr std::uint32_t kReportFormat = 2;
// Stands for the files that a member had before it first took part.
inline constexpr std::string_view kLocalVersion = "local";
// Stands for the last good version without a file that has since become one for this member.
inline constexpr std::string_view kPartialVersion = "partial";
// Stands for the directory of a new machine that needs a turn for its first files (untried_groups.h).
inline constexpr std::string_view kEmptyVersion = "empty";

// While this record exists, the prefix may have only a part of a version, so every new one is halted. It is an End.
inline constexpr const char* kRestoringRecord = "restoring";

// Without the output of the check, which may change with every run, and would be gossiped each time.
inline constexpr const char* kStillUnhealthy = "it has gone back, but its service is not healthy";
// The version follows. Commands repeat this note in their result.
inline constexpr const char* kWentDownInOtherTrial = "it went down while it tried version ";

// In the failure of a member whose service was already unhealthy when its turn began.
inline constexpr const char* kUnhealthyAsBefore = ", as before, ";

// Of a trial that a report's phase no longer shows.
struct PastFailure {
  std::string trial{};  // empty: there is none
  std::string failure{};
  std::uint32_t stage = 0;
  bool operator==(const PastFailure&) const = default;
};

// What a member that takes part publishes, and what its sync saves.
struct Report {
  std::string prefix{};
  std::string stages{};
  std::string has{};    // a version; empty while it changes, or if that has failed
  std::string trial{};  // what `phase` is about: a run, and an attempt
  Phase phase = Phase::waiting;
  std::string note{};
  std::uint32_t format = 0;
  std::uint32_t stage = 0;         // in which it has last got a turn in this trial; 0: in none
  std::uint32_t turns = 0;         // that it has ever announced
  std::uint64_t started = 0;       // grows with each start of its agent or sync
  std::uint64_t resumed_from = 0;  // the first such start with its disk; 0: that is the present one

  // Further versions.
  std::string fallback{};   // that it goes back to
  std::string tried{};      // that it has last begun to try
  std::string passed{};     // that it has passed with, and may keep until its next turn
  std::string excluded{};   // whose changes are only for other members
  std::string postponed{};  // whose late turn it has begun, and has left for a newer version
  // StepRollout::groups of the present and the last good version, as far as it has prepared them. Each is that
  // version, a dot and a hash of the name.
  std::set<std::string> groups{};
  // StepRollout::all_groups of the last new version that it has prepared, and that version if groups matter for it.
  std::set<std::string> all_groups{};
  std::string all_groups_of{};
  bool names_files = false;  // its program sends StepRollout::files
  std::vector<std::string> tagged_files{};
  std::vector<std::string> kept_files{};

  bool is_late = false;               // its trial is of a version that has passed all stages
  bool is_new = false;                // ... and needed no turn, because the member or the prefix is new
  bool is_unproven = false;           // it has taken its fallback as a new member, and has not passed with it
  bool awaits_sync = false;           // a boot script has begun its trial, and the sync is yet to continue it
  bool is_held_up = false;            // it cannot begin yet, and `note` says why
  bool is_stuck = false;              // ... and that needs an operator
  bool is_stopped = false;            // its sync does not run
  bool has_ended = false;             // its sync was told to end, or its agent leaves or shuts down
  bool has_turned_unhealthy = false;  // in this trial, and has not recovered yet
  bool is_still_unhealthy = false;    // it has gone back, and a check has failed since
  std::uint32_t interruptions = 0;    // of this trial, by an end or a restart
  bool is_last_try = false;           // one more interruption is a failure
  std::uint32_t repeats = 0;          // of tasks, ever; it is a part of their ids, so it is never reset
  bool is_refused = false;  // its agent has started since it was barred, and passes on what its sync has saved
  bool is_edited = false;   // only in the saved text: the sync has changed it without its agent

  // A trial that has failed here, and that its agent did not know after a restart. The store may only be behind.
  PastFailure unknown{};
  // A trial that has failed here, while `trial` is that of the other version, the present or the last good one.
  // Others may get this report, and never the record of the halt.
  PastFailure halted{};

  // What it has seen of the others.
  bool is_isolated = false;              // see Facts::knows_fleet
  bool misses_members = false;           // by its own count, it misses most members
  std::vector<std::string> missed{};     // the first of those, while it is isolated or lacks its share
  bool lacks_list = false;               // see Facts::lacks_list
  bool awaits_former = false;            // see Facts::awaits_former
  std::vector<std::string> unheard{};    // ... and Facts::own_unheard
  std::string lost{};                    // a member that went down during a trial, or has failed
  std::string failure{};                 // what that one has reported, until the halt is recorded
  std::string lost_in{};                 // the trial of both, unless that is `trial`
  std::uint32_t failed_in_stage = 0;     // goes with `failure`
  std::vector<std::string> confirms{};   // Verdict::stage_id and announcements
  std::string begun_trial{};             // the present one, while it sees a member that has begun
  std::vector<std::string> witnessed{};  // as the witness of that trial: those that have begun, and not passed yet

  bool is_resumed() const { return resumed_from != 0; }
  std::uint64_t first_start() const { return is_resumed() ? resumed_from : started; }
  const std::string& witnessed_trial() const { return lost_in.empty() ? trial : lost_in; }
  // In which it has last got a turn in this trial, even if it has failed there and follows another one now. 0:
  // none.
  std::uint32_t stage_in(const std::string& that) const {
    if (that == trial && stage != 0) return stage;
    return that == halted.trial ? halted.stage : that == unknown.trial ? unknown.stage : 0;
  }
  // It has other files than those of its trial.
  bool can_go_back() const { return !is_new || fallback == kLocalVersion; }
  // Its service may have had no files so far, so it gets more time, and its commands get further tries.
  bool may_be_booting() const { return is_new || fallback == kEmptyVersion; }
  bool operator==(const Report&) const = default;
  void each(auto field) {
    field("prefix", prefix);
    field("stages", stages);
    field("has", has);
    field("trial", trial);
    field("phase", phase);
    field("note", note);
    field("format", format);
    field("stage", stage);
    field("turns", turns);
    field("started", started);
    field("resumed", resumed_from);
    field("fallback", fallback);
    field("tried", tried);
    field("passed", passed);
    field("excluded", excluded);
    field("postponed", postponed);
    field("group", groups);
    field("any_group", all_groups);
    field("groups_of", all_groups_of);
    field("names_files", names_files);
    field("tagged_file", tagged_files);
    field("kept_file", kept_files);
    field("late", is_late);
    field("new", is_new);
    field("unproven", is_unproven);
    field("awaits_sync", awaits_sync);
    field("held_up", is_held_up);
    field("stuck", is_stuck);
    field("stopped", is_stopped);
    field("ended", has_ended);
    field("unhealthy", has_turned_unhealthy);
    field("still_unhealthy", is_still_unhealthy);
    field("interruptions", interruptions);
    field("last_try", is_last_try);
    field("repeats", repeats);
    field("refused", is_refused);
    field("edited", is_edited);
    field("unknown_trial", unknown.trial);
    field("unknown_failure", unknown.failure);
    field("unknown_stage", unknown.stage);
    field("halted_trial", halted.trial);
    field("halted_failure", halted.failure);
    field("halted_stage", halted.stage);
    field("isolated", is_isolated);
    field("lacks_list", lacks_list);
    field("misses_members", misses_members);
    field("missed", missed);
    field("awaits_former", awaits_former);
    field("unheard", unheard);
    field("lost", lost);
    field("failure", failure);
    field("lost_in", lost_in);
    field("failed_in_stage", failed_in_stage);
    field("confirms", confirms);
    field("begun_trial", begun_trial);
    field("witnessed", witnessed);
  }
};

// Adds to the note that the member could not go back either. Only the first such error is kept.
void note_failed_rollback(Report& report, const std::string& error);
void forget_failed_rollback(Report& report);

// Whether reports and records can have these names of groups, by the limits in hearsay/rollouts.h.
bool do_group_names_fit(const std::vector<std::string>& names);

// Whether the others must hear this report. Each costs every member a rumor.
bool is_news(const Report& published, Report present);

// The last version that has passed all stages, and the run in which it did.
struct GoodVersion {
  std::string version{};
  std::string run{};
  std::set<std::string> untried_groups{};  // when it became good (untried_groups.h)
  void each(auto field) {
    field("version", version);
    field("run", run);
    field("untried_group", untried_groups);
  }
};

// The order of the turns. It is written again when members come or go.
struct Plan {
  std::string version{};
  std::string stages{};
  std::vector<std::string> order{};
  std::set<std::string> absent{};       // they have no place, but count towards the share
  std::set<std::string> gone{};         // they have ended in order, or the version is not for them
  std::set<std::string> interrupted{};  // they ended during their trial, and others got their turns
  std::uint32_t invited = 0;   // this many at its head had their turn before one that had passed left or restarted
  std::uint64_t began_ms = 0;  // when it was first written, if it was written again
  std::set<std::string> suspects{};  // they have a place, but have not been up since before the write
  std::set<std::string> added{};     // the first edition lacked them, and they came before any member had passed
  std::map<std::string, std::uint64_t> started{};  // Report::started of those in `order`
  // An operator has taken them out, or new machines have replaced them. A node that has missed that must not list
  // them as absent again, or two nodes would revise the plan in turn for ever.
  std::set<std::string> removed{};
  std::set<std::string> returned{};  // these have restarted, or come back from a shutdown, since the first edition
  // These runs of members in `order` or `absent` have ended in order, says their last witness as it ends.
  std::map<std::string, std::uint64_t> ended{};
  // Report::started of those in `gone` that keep running, because the version is only not for them.
  std::map<std::string, std::uint64_t> excluded{};
  // The runs (Bystander::run) of agents without a sync that have not ended (bystanders.h).
  std::map<std::string, std::uint64_t> bystanders{};
  // The same as `interrupted` for the last stage, where no turn is passed on.
  std::set<std::string> interrupted_last{};
  // The size of the largest stage that had begun when members were dropped. A new machine never gets the reports of
  // those that had passed.
  std::uint32_t largest_stage = 0;
  // These ended in their trial while Report::has_turned_unhealthy was set.
  std::set<std::string> ended_unhealthy{};
  // These had passed when they lost their place. See Queue::passed_earlier.
  std::set<std::string> passed_earlier{};
  std::uint32_t setbacks = 0;  // how often members that had passed have ended, and left none with the version
  // Report::groups whose first stage had passed when one of their members lost its place.
  std::set<std::string> proven_groups{};
  // Report::all_groups as of then, because the node that records the result may have no report that names them.
  std::set<std::string> all_groups{};
  // The other groups that have lost a member: the Unix time of the last orderly end in milliseconds or 0, how many
  // members have ended in their trial, and whether one had turned unhealthy.
  std::map<std::string, std::uint64_t> missed_groups{};
  std::map<std::string, std::uint64_t> interrupted_groups{};
  std::set<std::string> unhealthy_groups{};
  // Report::first_start() of the last member that has lost its place by an orderly end (turn_order.h). 0: none has.
  std::uint64_t last_ended_start = 0;
  std::uint64_t last_interrupted_ms = 0;  // the Unix time at which the last one in `interrupted` ended
  bool operator==(const Plan&) const = default;
  void each(auto field) {
    field("version", version);
    field("stages", stages);
    field("began", began_ms);
    field("member", order);
    field("absent", absent);
    field("gone", gone);
    field("suspect", suspects);
    field("added", added);
    field("removed", removed);
    field("started", started);
    field("returned", returned);
    field("ended", ended);
    field("excluded", excluded);
    field("bystander", bystanders);
    field("invited", invited);
    field("interrupted", interrupted);
    field("interrupted_last", interrupted_last);
    field("largest_stage", largest_stage);
    field("ended_unhealthy", ended_unhealthy);
    field("passed_earlier", passed_earlier);
    field("setbacks", setbacks);
    field("proven_group", proven_groups);
    field("any_group", all_groups);
    field("missed_group", missed_groups);
    field("interrupted_group", interrupted_groups);
    field("unhealthy_group", unhealthy_groups);
    field("last_ended_start", last_ended_start);
    field("last_interrupted", last_interrupted_ms);
  }
};

// What operators have said about a run.
struct Orders {
  std::uint32_t attempt = 0;
  bool is_aborted = false;
  bool is_at_once = false;
  std::set<std::string> skipped{};   // they have their turn after the last stage
  std::set<std::string> left_out{};  // they were skipped after a failure or after the last stage, and have no turn
  // No operator's word: these have ended in order during their turn. Release 0.4 takes that for a crash, so the
  // stored record also lists them as skipped.
  std::set<std::string> departed{};
  std::uint32_t attempts_by_skip = 0;  // the last ones, which a skip has begun, and not a `resume`
  std::set<std::string> recalled{};    // a `resume` has taken their skips back, because no other member was left
  void each(auto field) {
    field("attempt", attempt);
    field("by_skip", attempts_by_skip);
    field("aborted", is_aborted);
    field("all", is_at_once);
    field("skip", skipped);
    field("omit", left_out);
    field("departed", departed);
    field("recalled", recalled);
  }
};

// Any member may add a record to these folders at any time. The key of each is a hash of its text, so that a
// concurrent one does not replace it. They are about the time since the last good version, and go with that.
inline constexpr const char* kSuspectGroupsFolder = "suspect/";  // GroupList, as in Report::groups
inline constexpr const char* kTriedGroupsFolder = "tried/";      // GroupList, as in GoodVersion::untried_groups
inline constexpr const char* kLateEndsFolder = "late-end/";      // LateEnd

struct GroupList {
  std::set<std::string> groups{};
  void each(auto field) { field("group", groups); }
};

// A machine that has shut down in its turn among the late members (late_ends.h).
struct LateEnd {
  std::string trial{};
  std::string member{};
  std::uint64_t first_start = 0;           // tells it from other machines with that name
  std::set<std::string> untried_groups{};  // the names of those that it was in
  bool had_turned_unhealthy = false;
  WallTime recorded_at{};  // the time of its key
  void each(auto field) {
    field("trial", trial);
    field("member", member);
    field("first_start", first_start);
    field("untried_group", untried_groups);
    field("unhealthy", had_turned_unhealthy);
  }
};

// How an attempt has ended.
struct End {
  std::uint32_t attempt = 0;
  std::uint32_t stage = 0;
  std::string failure{};  // empty: it is done
  std::string version{};
  std::string member{};        // that has halted it
  bool is_by_silence = false;  // that member went down, and has reported no failure
  bool is_partial = false;     // a restore has written only a part of the version
  bool is_abort = false;
  std::set<std::string> suspect_groups{};  // they get a record of their own, which outlasts the history
  // Only a `resume` ends an abort. A skip may begin another attempt if its agent has not heard of the abort.
  bool is_abort_in_force(const Orders& orders) const {
    return is_abort && attempt + orders.attempts_by_skip >= orders.attempt;
  }
  void each(auto field) {
    field("attempt", attempt);
    field("stage", stage);
    field("failure", failure);
    field("version", version);
    field("member", member);
    field("silent", is_by_silence);
    field("partial", is_partial);
    field("abort", is_abort);
  }
};

// Both exist for the structs above. Unknown fields are skipped.
template <class Record>
std::string encode(Record record);
template <class Record>
Record decode(std::string_view text);

}  // namespace hearsay::services::rollout
