// What the reports of the members mean for one of the two runs: the stages of the present version, or the turns of
// late members.
//
// Nobody gets the turn of a member that may still have its version. That is so in three cases:
//
//   the member                                    as told by                        until
//   is up, or may be                              Participant::may_be_up            it reports something else
//   has ended in order, but its sync may not      Participant::is_going_back        kAbsentWait is over
//   has failed or fallen silent in its turn       WatchedRun::is_halt_due_for       the halt is recorded
#pragma once

#include "services/rollout/facts.h"

namespace hearsay::services::rollout {

struct WatchedRun {
  const Facts& facts;
  const Run& run;  // Facts::present or Facts::good
  const bool is_late = &run == &facts.good;
  const std::string trial = run.trial();

  bool is_skipped(const std::string& name) const {
    return (is_late ? run.orders.left_out : run.orders.skipped).contains(name);
  }
  bool is_excluded(const std::string& name) const { return facts.member(name).report.excluded == run.version; }
  // What happened to a member counts even if the version has got another run since.
  Phase phase_with_version(const Participant& member) const {
    return run.other_trials.contains(member.report.trial) ? member.report.phase : member.phase_in(trial);
  }
  // Whether the version is to blame if this member falls silent.
  bool is_watched(const Participant& member) const {
    const Phase phase = phase_with_version(member);
    return has_begun(phase) && (!is_late || (member.report.is_late && phase != Phase::passed));
  }
  bool has_failed(const std::string& name, const Participant& member) const {
    return phase_with_version(member) == Phase::failed && !is_skipped(name);
  }
  bool is_silent_without_excuse(const std::string& name, const Participant& member) const {
    if (!member.is_silent() || is_skipped(name)) return false;
    // This node may have missed a farewell that the plan's author has heard. But the author may also have missed
    // the crash before it.
    return is_late || member.has_hidden_crash || !run.plan || !run.plan->gone.contains(name);
  }
  bool is_halt_due_for(const std::string& name, const Participant& member) const {
    return !run.halt &&
           (has_failed(name, member) || (is_silent_without_excuse(name, member) && is_watched(member)));
  }
};

}  // namespace hearsay::services::rollout
