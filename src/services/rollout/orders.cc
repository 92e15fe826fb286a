#include "services/rollout/orders.h"

#include <algorithm>

#include "base/utf8.h"
#include "services/rollout/first_version.h"
#include "services/rollout/plan.h"
#include "services/rollout/suspect_groups.h"

namespace hearsay::services::rollout {
namespace {

// It has a new plan, of the members that are up now.
Run next_attempt(Run run, Facts facts, ControlRollout::Action by) {
  ++run.orders.attempt;
  run.orders.attempts_by_skip = by == ControlRollout::Action::skip ? run.orders.attempts_by_skip + 1 : 0;
  run.orders.is_aborted = false;
  run.orders.departed.clear();
  run.halt.reset();
  facts.version_age = {};
  if (facts.is_present_good()) return run;
  const Plan before = run.plan.value_or(Plan{});
  run.plan = make_plan(facts);
  // Nobody waits for these groups again, but the result must still say if they have not passed.
  for (const auto& [group, ended_at] : before.missed_groups) run.plan->missed_groups[group] = 0;
  return run;
}

Result<Run> after_abort(Run run, const Facts& facts) {
  if (facts.is_present_good())
    return fail(Errc::wrong_state, "this version of " + facts.prefix + " has passed all stages",
                "to go back, write the earlier values");
  run.orders.is_aborted = true;
  if (!run.halt)
    run.halt = End{.attempt = run.orders.attempt,
                   .failure = "an operator has stopped it",
                   .version = run.version,
                   .suspect_groups = suspects_of_abort(facts)};
  // The history, and the deletion of old records, go by the plans.
  if (!run.plan) run.plan = make_plan(facts);
  return run;
}

Result<Run> after_skip(Run run, const Facts& facts, const std::string& member) {
  const bool has_halted_it = run.halt && !member.empty() && run.halt->member == member && !run.orders.is_aborted;
  const bool is_gone = facts.former.contains(member) || (run.plan && run.plan->gone.contains(member)) ||
                       (run.plan && run.plan->bystanders.contains(member)) ||
                       std::ranges::count(facts.missed, member) > 0 || facts.missed_by_others.contains(member) ||
                       std::ranges::count(facts.unheard, member) > 0;
  if (!facts.members.contains(member) && !has_halted_it && !is_gone)
    return fail(Errc::not_found, base::in_quotes(member) + " does not take part",
                "`hearsay rollout status " + facts.prefix + "` lists the members");
  (facts.is_present_good() ? run.orders.left_out : run.orders.skipped).insert(member);
  run.orders.recalled.erase(member);
  // As a late member, it would get the version that has just broken it.
  if (has_halted_it && !run.halt->is_by_silence) run.orders.left_out.insert(member);
  // A failure that was reported during the stages is about the version, so it takes a `resume`.
  const bool ends_halt = has_halted_it && (run.halt->is_by_silence || facts.is_present_good());
  return ends_halt ? next_attempt(run, facts, ControlRollout::Action::skip) : run;
}

Result<Run> after_resume(Run run, const Facts& facts, const Verdict& verdict, bool is_at_once) {
  const bool is_halted = verdict.course == Verdict::Course::go_back;
  const std::vector<std::string> stranded = stranded_members(facts, verdict.queue);
  const bool begins_again = is_halted || !stranded.empty() || (facts.may_have_outdated_plan && !is_at_once);
  if (!begins_again && !is_at_once)
    return fail(Errc::wrong_state, "it is not halted (" + verdict.rollout.line() + ")",
                verdict.queue.counted.empty()
                    ? "start a member that takes part and has not failed, or write other values"
                    : "`hearsay rollout skip` continues without a member");
  run.orders.is_at_once = is_at_once;
  for (const std::string& name : stranded) {
    run.orders.skipped.erase(name);
    run.orders.recalled.insert(name);
  }
  return begins_again ? next_attempt(run, facts, ControlRollout::Action::resume) : run;
}

}  // namespace

Result<Run> run_after(const ControlRollout& control, const Facts& facts, const Verdict& verdict) {
  using Action = ControlRollout::Action;
  if (facts.blocked_by != Rollout::Cause::none) return fail(Errc::wrong_state, facts.blocked_reason);
  // A member that is away can be skipped even when the others are done.
  const bool skips_late_member = control.action == Action::skip && facts.is_present_good() &&
                                 (facts.members.contains(control.member) || facts.former.contains(control.member));
  const bool is_over = verdict.rollout.state == Rollout::State::done && !skips_late_member;
  const bool aborts_first = control.action == Action::abort && facts.is_present_good() && is_good_first(facts);
  if (aborts_first || verdict.course == Verdict::Course::take_now)
    return fail(Errc::wrong_state,
                "no version of " + facts.prefix + " is being rolled out in stages, because this is the first one",
                "to replace it, write other values");
  if (is_over)
    return fail(Errc::wrong_state, "no version of " + facts.prefix + " is being rolled out",
                "a write of other values begins a rollout");
  if (control.action == Action::abort) return after_abort(facts.shown(), facts);
  if (control.action == Action::skip) return after_skip(facts.shown(), facts, control.member);
  return after_resume(facts.shown(), facts, verdict, control.action == Action::resume_all);
}

}  // namespace hearsay::services::rollout
