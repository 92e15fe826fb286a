// This member's own part in the rollouts of one prefix. With each step of its program, it finds out which event of
// phases.h has happened, and answers with the version that the new phase calls for.
//
// Invariant: a task names the version of a trial only while is_trying(phase), and otherwise the fallback.
#pragma once

#include "services/rollout/judge.h"
#include "services/rollout/trial.h"

namespace hearsay::services::rollout {

// The others hear that a member will apply a version at least this long before it does.
inline constexpr Duration kAnnouncement = std::chrono::milliseconds(500);
// A member that was healthy before has at most this long to be healthy again after it has applied a version.
inline constexpr Duration kRecoveryMax = std::chrono::seconds(15);

inline constexpr const char* kCrashed = "its agent or machine restarted after it had applied the version";
inline constexpr const char* kSyncKilled = "its sync was killed or has crashed while it tried the version";

class Session {
 public:
  Session(std::string self, const StepRollout& first);

  // The agent has restarted while the program is busy with a task, so that it only sends heartbeats. The others
  // would give its turn away, or miss its failure while it goes back. None: it has no trial.
  static std::optional<Session> continue_by_heartbeat(std::string self, Time now, StepRollout heartbeat);

  // Its agent or its sync has started.
  void on_start(WallTime now);
  RolloutTask step(Time now, const StepRollout& step, const Facts& facts, const Verdicts& verdicts);
  // Without heartbeats, a program that was killed during a task is missed only at the task's time limit.
  void on_heartbeat(Time now);
  // The next step has not come by the deadline. `good` is the last good version.
  void on_silence(const std::string& good);
  // This member's role no longer allows it to take part, so the agent refuses the steps until on_allowed().
  void on_barred();
  void on_refused_step(Time now, const StepRollout& step, const Facts& facts, const Verdicts& verdicts);
  void on_allowed();
  // It was barred in its trial, and its sync has yet to go back.
  bool is_going_back() const { return is_going_back_; }
  bool has_failed_while_barred() const { return is_barred_ && report_.phase == Phase::failed; }
  // A program goes back 10 s after the last answer, which is before the others give its turn away. So an agent that
  // they cannot watch must not answer such a step.
  bool would_prolong_turn(const StepRollout& step, const Facts& facts) const {
    return (step.is_heartbeat || goes_back_by_itself(step)) && holds_turn(facts);
  }
  bool must_refuse(const StepRollout& step, const Facts& facts) const {
    return would_prolong_turn(step, facts) && !facts.knows_fleet;
  }
  // Whether others may continue without this member on its mere word that it ends. They may lack its report.
  bool can_vouch_for_end(const Facts& facts) const;
  // See OrderlyEnd::run_before.
  std::uint64_t orderly_run_before() const { return orderly_run_before_; }
  Time deadline() const { return deadline_; }
  // This node was paused, so it could take no steps.
  void extend(Time now) { deadline_ = std::max(deadline_, later(now, kStepMax)); }
  const Report& report() const { return report_; }
  const std::string& holder() const { return holder_; }

 private:
  // The arguments of one step.
  struct Input {
    Time now;
    const StepRollout& step;
    const Facts& facts;
    const Verdicts& verdicts;
    // Whether the program's word on its readiness is about this version.
    bool is_prepared_for(const std::string& version) const {
      return !version.empty() && step.prepared.value_or(facts.present.version) == version;
    }
  };
  void move(const Input& in, Event event);
  bool is_done(const StepRollout& step) const { return !task_.id.empty() && step.done == task_.id; }
  // What happens to it from now on is not blamed on the version.
  bool has_finished(const std::string& good) const {
    return report_.phase == Phase::passed && report_.passed == good;
  }

  // It may run a version that other members are waiting for.
  bool holds_turn(const Facts& facts) const;
  // Its agent has restarted during its turn, and has not found the fleet since. That may have given the turn away.
  bool is_unwatched(const Facts& facts) const { return holds_turn(facts) && !facts.knows_fleet; }

  void judge_crash(const Input& in);
  void notice_gap(const Input& in);
  void forget_last_task(const StepRollout& step);
  void take_result(const StepRollout& step);
  void take_last_error(const StepRollout& step);
  void notice_new_process(const StepRollout& step);
  void limit_task_time(const Input& in);
  void maybe_keep_first_version(const StepRollout& step);
  void watch(const Input& in);
  void watch_failed_task(const Input& in);
  void watch_health(const Input& in);
  Duration recovery_time(const StepRollout& step) const;

  // session_turns.cc
  void keep_unknown_failure(const Facts& facts);
  void update_fallback(const Input& in);
  void begin_without_turn(const Input& in, const Run& run);
  void follow_verdicts(const Input& in);
  bool follows_late_turns(const Input& in) const;
  void follow(const Input& in, const Run& run, const Verdict& verdict);
  bool awaits_calm(const Input& in) const;
  bool awaits_boot(const Input& in) const;
  void note_groups(const Input& in, const Run& run);
  void take_turn(const Input& in, const Run& run, const Verdict& verdict);
  void pass_on_failure(const Input& in);
  void bear_witness(const Input& in);

  // session_first_files.cc
  bool has_no_files() const;
  // REQUIRES: there is a last good version.
  void maybe_take_first_files(const Input& in);
  bool needs_no_turn(const Input& in) const;
  void forget_lost_groups(const Input& in);
  bool awaits_own_groups(const Input& in) const;
  void wait_without_files();
  bool has_only_failed_files(const Input& in) const;
  void wait_with_failed_files();
  void follow_boot_script(const Input& in);
  bool is_taking_first_files() const;
  bool has_missed_first_files(const Input& in) const;
  void take_first_files(const Input& in);
  bool awaits_first_commands(const Input& in) const;

  // session_barred.cc
  void watch_barred_trial(const Input& in);
  bool may_have_gone_back_unsaid(const Input& in) const;
  void end_barred_trial();

  // session_answer.cc
  RolloutTask choose_task(const Input& in) const;
  RolloutTask fallback_task(const Input& in) const;
  bool awaits_first_check(const Input& in) const;
  void write_note(const Input& in);

  std::string self_;
  std::string holder_;
  std::string process_;     // that has taken the last step
  std::string last_error_;  // of that step
  Report report_;
  RolloutTask task_;
  Time goes_back_at_ = kNever;  // the program, if this node is paused and answers no step until then
  std::string next_;            // see RolloutTask::next
  Time deadline_ = kNever;
  Time task_deadline_ = kNever;  // heartbeats do not move it
  Duration task_max_{};
  bool has_sent_heartbeat_ = false;  // since the last step
  Time task_given_at_{};             // the first time
  bool has_done_a_task_ = false;     // the process that took the last step
  Time running_since_ = kNever;      // the first step after the last start
  Time since_{};                     // of the phase
  Time has_since_{};                 // the version in Report::has
  Time heard_at_{};                  // without a turn, a version is applied no earlier
  std::uint64_t orderly_run_before_ = 0;
  bool has_crashed_after_passing_ = false;  // and it is not yet known whether that counts
  bool has_read_store_ = false;
  bool has_counted_gap_ = false;  // the restart of its agent, which has answered no step since
  Time crash_judged_by_ = kNever;
  Time healthy_since_ = kNever;
  Time unprepared_since_ = kNever;          // its program, for the version in `next_`
  Time failing_since_ = kNever;             // a new member's commands
  bool was_excluded_while_behind_ = false;  // so that version changes its files all the same
  bool had_planned_turn_ = false;           // its last one, as opposed to a turn among the late members
  std::uint32_t undone_interruptions_ = 0;  // it had gone back from these when its turn began
  std::optional<bool> was_healthy_;         // before it applied the version; none: this agent has started since
  bool was_ever_healthy_ = false;           // since the last start
  bool has_taken_good_ = false;             // as its first files
  bool has_boot_script_fetched_ = false;    // those files
  bool had_contact_ = false;                // with another member, during this trial
  bool is_barred_ = false;
  bool is_going_back_ = false;
  Time refused_since_ = kNever;  // heartbeats do not count, because its commands are still running then
};

}  // namespace hearsay::services::rollout
