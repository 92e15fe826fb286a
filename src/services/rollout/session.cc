#include "services/rollout/session.h"

#include <algorithm>
#include <utility>

#include "base/duration_text.h"
#include "services/rollout/stages.h"

namespace hearsay::services::rollout {

Session::Session(std::string self, const StepRollout& first)
    : self_(std::move(self)), report_(decode<Report>(first.memory)) {
  if (report_.prefix != first.prefix) report_ = {first.prefix};
  if (is_trying(report_.phase)) fail("its agent or machine restarted after it had applied the version");
}

void Session::fail(const std::string& why) {
  report_.phase = Phase::failed;
  report_.note = why.substr(0, kReasonBytesMax);
}

void Session::stop() {
  if (is_trying(report_.phase)) fail("its sync has stopped after it had applied the version");
  report_.is_stopped = true;
  deadline_ = kNever;
}

RolloutTask Session::step(Time now, const StepRollout& step, const Facts& facts, const Verdict& verdict,
                          bool is_alone) {
  holder_ = step.holder;
  report_.stages = normal_stages(step.stages);
  report_.is_stopped = false;
  report_.lost = verdict.lost;
  const bool is_done = !task_.id.empty() && step.done == task_.id;
  if (is_done) report_.has = step.fault.empty() ? task_.version : "";
  constexpr const char* kNotBack = "going back has failed, too; ";
  if (is_done && !task_.is_trial && !step.fault.empty() && report_.phase == Phase::failed &&
      !report_.note.starts_with(kNotBack))
    fail(kNotBack + report_.note);
  if (is_trying(report_.phase)) watch(now, step, is_alone);
  // Without a record of the good version, the one that passed here is the best guess. The sync's own fallback may
  // be older, because it learns only at its next step that a version has become the good one.
  const bool keeps_passed = facts.good.version.empty() && facts.version != passed_;
  if (report_.phase == Phase::failed || (verdict.is_taken_back() && !keeps_passed) || verdict.is_for_all)
    passed_.clear();

  // The others may have tried the version in its place, and halted it.
  const bool lacks_witness =
      is_alone && std::ranges::any_of(verdict.rollout.members, [&](const Rollout::Member& member) {
        return member.stage > 0 && member.name != self_;
      });
  const bool is_its_turn = report_.phase == Phase::waiting && verdict.may_apply(self_);
  if (facts.obstacle.empty()) {
    const std::string trial = verdict.is_for_all && facts.good.version.empty() ? "" : facts.trial();
    const bool is_withdrawn =
        verdict.is_taken_back() || verdict.stage_of(self_) == 0 || (!task_.is_trial && !verdict.may_apply(self_));
    if (std::exchange(report_.trial, trial) != trial || (is_trying(report_.phase) && is_withdrawn)) {
      report_.phase = Phase::waiting;
    } else if (is_its_turn && step.not_ready.empty() && !lacks_witness) {
      report_.phase = Phase::applying;
      since_ = now;
      healthy_since_ = kNever;
      was_healthy_ = step.unhealthy.empty();
      was_alone_ = is_alone;
    }
    const bool knows_its_version = (is_done || task_.id.empty()) && !step.done.empty() && step.fault.empty();
    task_ = choose_task(now, facts, verdict);
    // Otherwise all members would apply a version again, at the same moment, when it has become the good one.
    if (knows_its_version && !task_.is_trial && !task_.id.empty() && task_.version == report_.has)
      task_.id = step.done;
  }
  const bool is_busy = !task_.id.empty() && step.done != task_.id;
  if (report_.phase != Phase::failed) {
    const std::string& note = report_.phase == Phase::soaking                  ? step.unhealthy
                              : !step.not_ready.empty() && !verdict.is_for_all ? step.not_ready
                              : step.done == task_.id                          ? step.fault
                                                                               : std::string();
    report_.note = note.substr(0, kReasonBytesMax);
    if (note.empty() && is_its_turn && lacks_witness)
      report_.note = "it reaches no other member, which may have halted the version";
    // Others may know that such a member has left, and wonder why this one does not begin.
    const auto is_unknown = [&](const Rollout::Member& one) {
      return one.stage == verdict.rollout.stage && !facts.members.contains(one.name);
    };
    if (note.empty() && verdict.rollout.state == Rollout::State::blocked &&
        std::ranges::any_of(verdict.rollout.members, is_unknown))
      report_.note = verdict.rollout.reason;
  }
  deadline_ = later(now, is_busy ? step.task_max : kStepMax);
  if (is_busy) report_.has.clear();
  task_.memory = encode(report_);
  return task_;
}

void Session::watch(Time now, const StepRollout& step, bool is_alone) {
  if (!task_.is_trial || step.done != task_.id) return;
  if (!step.fault.empty()) return fail(step.fault);
  if (is_alone && !was_alone_) return fail("it lost all other members after it had applied the version");
  if (report_.phase == Phase::applying) {
    report_.phase = Phase::soaking;
    since_ = now;
  }
  if (step.unhealthy.empty()) {
    healthy_since_ = std::min(healthy_since_, now);
    if (now - healthy_since_ < step.soak) return;
    report_.phase = Phase::passed;
    passed_ = task_.version;
  } else if (healthy_since_ != kNever ||
             now - since_ >= (was_healthy_ ? std::min(step.soak, kRecoveryMax) : step.soak)) {
    fail("after " + base::duration_text(std::chrono::ceil<std::chrono::seconds>(now - since_)) +
         (was_healthy_ ? ", " : ", as before, ") + step.unhealthy);
  }
}

RolloutTask Session::choose_task(Time now, const Facts& facts, const Verdict& verdict) const {
  if (verdict.is_for_all) return {facts.version, facts.version};
  if (is_trying(report_.phase) && (report_.phase != Phase::applying || now - since_ >= kAnnouncement))
    return {report_.trial, facts.version, true};
  if (!passed_.empty() && passed_ == report_.has && passed_ != facts.good.version) return {"", passed_};
  return {facts.good.version, facts.good.version};
}

}  // namespace hearsay::services::rollout
