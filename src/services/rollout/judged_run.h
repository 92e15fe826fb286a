// One of the two runs that are judged: the stages of the present version, or the turns of late members.
#pragma once

#include "services/rollout/queue.h"

namespace hearsay::services::rollout {

struct JudgedRun {
  const Facts& facts;
  const Run& run;  // Facts::present or Facts::good
  const Queue& queue;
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
};

}  // namespace hearsay::services::rollout
