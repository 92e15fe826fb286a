// The part of a session that finds the events which follow from the verdicts: turns, halts and new versions.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "services/rollout/first_version.h"
#include "services/rollout/groups.h"
#include "services/rollout/queue.h"
#include "services/rollout/session.h"
#include "services/rollout/watched_run.h"

namespace hearsay::services::rollout {

// An agent that starts from a backup, or has lost its last writes, takes an earlier trial for the present one.
void Session::keep_unknown_failure(const Facts& facts) {
  const bool is_known = report_.trial == facts.present.trial() || report_.trial == facts.good.trial();
  if (!std::exchange(has_read_store_, true) && report_.phase == Phase::failed && !is_known)
    report_.unknown = {report_.trial, report_.note, report_.stage};
  const bool is_recorded = report_.unknown.trial == facts.shown().trial() && facts.shown().halt;
  const bool is_outdated = report_.phase == Phase::passed && !report_.is_late;
  if (is_recorded || is_outdated) report_.unknown = {};
}

void Session::update_fallback(const Input& in) {
  const std::string& good = in.facts.good.version;
  // It may have been away while its version became good, and was replaced.
  const bool has_become_good =
      report_.passed == good || (report_.has == report_.passed && report_.passed != in.facts.present.version &&
                                 in.facts.once_good.contains(report_.passed));
  // Without any fallback, a version that has passed here is better than none.
  if (!report_.passed.empty() && (has_become_good || report_.fallback.empty())) {
    report_.fallback = report_.passed;
    report_.is_unproven = false;
  }
  const Verdict& present = in.verdicts.present;
  const bool is_over = present.course == Verdict::Course::go_back || in.facts.is_present_good();
  // It keeps a replaced version only to spare itself a change before the next one. That is pointless if nobody can
  // try the next one, and harmful if the service is broken meanwhile.
  const bool is_worth_keeping =
      report_.passed == in.facts.present.version || (!present.has_nobody_to_try && in.step.unhealthy.empty());
  if ((is_over || !is_worth_keeping) && report_.passed != good) report_.passed.clear();

  const bool has_own_files = report_.tried.empty() && !report_.has.empty() && report_.has != good;
  if (report_.fallback.empty() && has_own_files) {
    report_.fallback = report_.has;
    report_.is_unproven = true;
  }
  if (!good.empty()) maybe_take_first_files(in);
}

void Session::begin_without_turn(const Input& in, const Run& run) {
  if (report_.phase != Phase::waiting) return;
  move(in, Event::first_boot);
  CHECK(report_.phase == Phase::applying);
  report_.trial = run.trial();
  report_.stage = 0;
  report_.tried = run.version;
  report_.is_late = report_.is_new = true;
  // If the version kills this member, the others must know that it had begun.
  if (!in.facts.is_alone) heard_at_ = later(in.now, kAnnouncement);
  had_contact_ = has_boot_script_fetched_ = false;
}

void Session::follow_verdicts(const Input& in) {
  const Facts& facts = in.facts;
  next_.clear();
  if (awaits_own_groups(in)) {
    next_ = facts.good.version;
    return;
  }
  follows_late_turns(in) ? follow(in, facts.good, in.verdicts.late)
                         : follow(in, facts.present, in.verdicts.present);
  // Even during a halt, because it may need no turn.
  if (has_no_files() && report_.phase == Phase::waiting && next_.empty()) next_ = facts.good.version;
}

// A member tries one version at a time, and the newer one comes first.
bool Session::follows_late_turns(const Input& in) const {
  if (in.facts.is_present_good()) return true;
  const bool is_engaged = report_.phase != Phase::waiting;
  const Run& present = in.facts.present;
  // It reports a failure until that is recorded.
  if (is_engaged && report_.trial == present.trial() && !present.halt) return false;
  if (in.verdicts.present.may_begin.contains(self_)) return false;
  return is_behind(report_, in.facts) || (is_engaged && report_.trial == in.facts.good.trial());
}

void Session::follow(const Input& in, const Run& run, const Verdict& verdict) {
  if (report_.trial != run.trial() && awaits_first_commands(in)) return;
  // While a first version fails elsewhere, it must not replace files that work.
  const bool has_own_files = report_.fallback == kLocalVersion && report_.tried.empty();
  if (has_own_files && verdict.course == Verdict::Course::take_now && !member_retrying(in.facts).empty()) return;
  if (report_.trial != run.trial()) {
    // A second version must not send it through files that are older than the first.
    if (report_.is_new && report_.phase == Phase::soaking && in.facts.is_good(report_.has))
      report_.fallback = report_.has;
    const bool is_unfinished = report_.phase == Phase::applying || report_.phase == Phase::soaking;
    if (is_unfinished && report_.is_late && !report_.is_new) report_.postponed = report_.tried;
    if (report_.phase == Phase::failed) report_.halted = {report_.trial, report_.note, report_.stage};
    move(in, Event::new_trial);
    report_.trial = run.trial();
    report_.stage = report_.interruptions = 0;
    report_.has_turned_unhealthy = false;
  }
  const WatchedRun watched{in.facts, run};
  const bool is_late = watched.is_late;
  if (verdict.course == Verdict::Course::go_back || watched.is_skipped(self_)) return move(in, Event::withdrawal);
  if (verdict.course == Verdict::Course::take_now || (has_own_files && admits_first_syncs(in.facts)))
    return begin_without_turn(in, run);
  if (is_late && !is_behind(report_, in.facts)) {
    // The next late members count those that have passed before them. One that had its turn in the plan was not
    // away with them, so it cannot stand for them.
    const bool is_awaited =
        report_.is_late && !report_.is_new && !had_planned_turn_ && verdict.rollout.state != Rollout::State::done;
    if (!is_awaited || report_.phase != Phase::passed) move(in, Event::withdrawal);
    return;
  }
  if (report_.phase == Phase::waiting || report_.phase == Phase::announced) take_turn(in, run, verdict);
  report_.is_late = is_late && report_.phase != Phase::waiting;
}

// Another end would halt the version. That is a sign of its fault only if the machine stays up without it.
bool Session::awaits_calm(const Input& in) const {
  return report_.phase == Phase::waiting && !next_.empty() && report_.interruptions >= kInterruptionsMax &&
         in.now - running_since_ < kCalmBeforeLastTry && !in.facts.shown().orders.is_at_once;
}

// A machine that is still booting would fail any version. It gets as much time as a new one.
bool Session::awaits_boot(const Input& in) const {
  if (report_.fallback == kEmptyVersion) return false;  // its service may need files to start
  const bool may_be_booting = !was_ever_healthy_ && in.now - running_since_ < in.step.soak + kRecoveryMax;
  return may_be_booting && report_.phase == Phase::waiting && !next_.empty() && !in.facts.shown().orders.is_at_once;
}

// A late member prepares both versions, and each must know its groups while it follows the other.
void Session::note_groups(const Input& in, const Run& run) {
  const StepRollout& step = in.step;
  const bool is_late = &run == &in.facts.good;
  const std::string& other = (is_late ? in.facts.present : in.facts.good).version;
  const std::set<std::string> own = group_ids(run.version, step.groups);
  // It has got a tag since, so its pass says nothing about that group.
  if (report_.passed == run.version && !std::ranges::includes(report_.groups, own)) report_.passed.clear();
  std::erase_if(report_.groups,
                [&](const std::string& id) { return id.starts_with(run.version) || !id.starts_with(other + "."); });
  report_.groups.insert_range(own);
  if (is_late) return;
  // Otherwise each version would cost a rumor more.
  const bool has_word_on_groups = !step.all_groups.empty() || (step.prepared && !in.facts.untried_groups.empty());
  report_.all_groups = {std::from_range, step.all_groups};
  report_.all_groups_of = has_word_on_groups ? run.version : "";
}

void Session::take_turn(const Input& in, const Run& run, const Verdict& verdict) {
  const StepRollout& step = in.step;
  next_ = run.version;
  const bool is_prepared = in.is_prepared_for(run.version);
  const bool is_excluded = is_prepared && step.is_excluded;
  if (is_excluded) {
    report_.excluded = run.version;
    was_excluded_while_behind_ = &run == &in.facts.present && report_.fallback != in.facts.good.version;
  } else if (was_excluded_while_behind_ && report_.excluded == run.version && &run == &in.facts.good) {
    report_.excluded.clear();
  }
  if (is_prepared && !is_excluded && &run == &in.facts.present) report_.excluded.clear();
  if (is_prepared) note_groups(in, run);
  const bool is_ready = is_prepared ? step.not_ready.empty() : !step.prepared;
  // It cannot speak for a change that it does not get. After the stages it catches up like any other.
  const bool stands_aside = is_excluded && &run == &in.facts.present;
  if (!verdict.may_begin.contains(self_) || !is_ready || stands_aside || awaits_calm(in) || awaits_boot(in))
    return move(in, Event::withdrawal);
  report_.stage = verdict.queue.stage();
  if (report_.phase == Phase::waiting) return move(in, Event::turn);
  if (!verdict.is_confirmed || verdict.unheard.contains(self_) || verdict.delayed.contains(self_) ||
      in.now - since_ < kAnnouncement)
    return;
  move(in, Event::confirmed);
  CHECK(report_.phase == Phase::applying);
  report_.tried = run.version;
  undone_interruptions_ = report_.has == report_.fallback ? report_.interruptions : 0;
  had_planned_turn_ = &run == &in.facts.present;
  was_healthy_ = step.unhealthy.empty();
  has_boot_script_fetched_ = false;
  had_contact_ = !in.facts.is_cut_off;
}

// The member that has failed may be gone before one comes that may write the record. This one may itself follow the
// other version meanwhile.
void Session::pass_on_failure(const Input& in) {
  const Verdicts& verdicts = in.verdicts;
  const bool is_about_late_turns = verdicts.late.has_unrecorded_failure() &&
                                   !verdicts.present.has_unrecorded_failure() && verdicts.present.lost.empty();
  const Verdict& verdict = is_about_late_turns ? verdicts.late : verdicts.present;
  const std::string trial = (is_about_late_turns ? in.facts.good : in.facts.present).trial();
  report_.failure = verdict.has_unrecorded_failure() ? verdict.failure.failure : "";
  report_.failed_in_stage = verdict.has_unrecorded_failure() ? verdict.failure.stage : 0;
  report_.lost = verdict.has_unrecorded_failure() ? verdict.failure.member : verdict.lost;
  const bool has_news = !report_.lost.empty() || !report_.failure.empty();
  report_.lost_in = has_news && trial != report_.trial ? trial : "";
}

void Session::bear_witness(const Input& in) {
  pass_on_failure(in);
  const Verdict& present = in.verdicts.present;
  report_.begun_trial = present.queue.begun > 0 ? in.facts.present.trial() : "";
  report_.confirms.clear();
  report_.witnessed.clear();
  if (present.witness == self_) {
    report_.confirms = present.announcements;
    report_.witnessed = present.witnessed;
  }
  for (const Verdict* verdict : {&in.verdicts.present, &in.verdicts.late}) {
    if (!verdict->stage_id.empty()) report_.confirms.push_back(verdict->stage_id);
  }
}

}  // namespace hearsay::services::rollout
