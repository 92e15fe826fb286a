#include "services/rollout/failures.h"

#include <algorithm>
#include <iterator>
#include <ranges>

#include "base/listed.h"
#include "services/rollout/shutdown_limit.h"
#include "services/rollout/trial.h"

namespace hearsay::services::rollout {
namespace {

// A member forgets that it has passed when it goes back.
bool may_have_passed(const JudgedRun& judged, const Participant& member) {
  if (!member.is_known()) return !member.has_departed();
  const Report& report = member.report;
  const bool has_gone_back = report.phase == Phase::waiting && report.tried == judged.run.version;
  return judged.phase_with_version(member) == Phase::passed || report.passed == judged.run.version ||
         (has_gone_back && report.interruptions == 0);
}

// If the member has not reported it, it is found by the plan, because the queue loses its order as soon as the
// first members have gone back. But the member may have begun by another edition of the plan, or without one, so
// only those before it count that have had a turn.
std::uint32_t stage_of(const JudgedRun& judged, const std::string& name) {
  if (const std::uint32_t reported = judged.facts.member(name).stage_in(judged.trial); reported != 0)
    return reported;
  if (!judged.run.plan) return judged.queue.stage();
  if (judged.facts.member(name).report.is_new) return 1;
  const std::set<std::string>& passed_earlier = judged.queue.passed_earlier;
  std::size_t place = passed_earlier.size() - passed_earlier.count(name);
  for (const std::string& planned : judged.run.plan->order) {
    if (planned == name) return judged.queue.stage_at(place);
    if (judged.is_skipped(planned) || passed_earlier.contains(planned)) continue;
    if (may_have_passed(judged, judged.facts.member(planned))) ++place;
  }
  return judged.queue.stage();
}

// `name` is empty if no single member has halted it.
End halt_by(const JudgedRun& judged, const std::string& name, std::string text) {
  return {.attempt = judged.run.orders.attempt,
          .stage = judged.is_late ? 0 : stage_of(judged, name),
          .failure = std::move(text),
          .version = judged.run.version,
          .member = name};
}

std::optional<End> find_failure_passed_on(const JudgedRun& judged, const Report& witness) {
  if (witness.witnessed_trial() != judged.trial || witness.failure.empty() || judged.is_skipped(witness.lost))
    return std::nullopt;
  End halt = halt_by(judged, witness.lost, witness.failure);
  // This node may have no report of the member that has failed.
  if (witness.failed_in_stage != 0) halt.stage = witness.failed_in_stage;
  return halt;
}

// Of a trial that the member's phase no longer shows.
std::optional<End> find_past_failure(const JudgedRun& judged, const std::string& name, const Participant& member) {
  const Report& report = member.report;
  const std::string& trial = judged.trial;
  for (const PastFailure* past : {&report.unknown, &report.halted}) {
    if (past->trial == trial) return halt_by(judged, name, name + ": " + past->failure);
  }
  if (member.barred_word.failed_in == trial && (!judged.is_late || report.is_late))
    return halt_by(judged, name, name + ": " + member.barred_word.note);
  if (member.wiped_in == trial && (!judged.is_late || member.was_wiped_in_late_turn))
    return halt_by(
        judged, name,
        name + " crashed after it had begun to apply the version, and came back without a record of that");
  return std::nullopt;
}

std::set<std::string> members_lost_by_others(const JudgedRun& judged) {
  std::set<std::string> names;
  if (judged.is_late) return names;
  for (const auto& [name, witness] : judged.facts.members) {
    // A witness that is down cannot take its word back. So it counts only for a member without a report, or for one
    // that has not been up since the witness ended.
    const Participant& lost = judged.facts.member(witness.report.lost);
    const bool is_still_true = witness.has_departed() && lost.absent_for > witness.absent_for;
    const bool is_believed = witness.is_up() || !lost.is_known() || is_still_true;
    if (is_believed && witness.report.witnessed_trial() == judged.trial) names.insert(witness.report.lost);
  }
  return names;
}

std::string names_in_reason(const std::vector<std::string>& names) {
  constexpr std::size_t kNamedMax = 5;
  return names.size() > kNamedMax ? base::listed(names, kNamedMax) : base::in_words(names);
}

// It says only what this node has seen, because the operator looks for the cause there.
std::string how_it_fell_silent(const Participant& member) {
  const std::string when = " after it had begun to apply the version";
  if (member.is_barred && member.has_said_farewell)
    return " lost its permission" + when + ", and its agent has ended without confirming a clean rollback";
  if (member.is_barred && member.is_agent_up)
    return " lost its permission" + when + ", and its agent has restarted without confirming a clean rollback";
  if (member.is_barred) return " lost its permission" + when + ", and is now down or revoked";
  if (member.lacks_result) return " left or shut down" + when + ", without reporting the result";
  return " went down" + when;
}

// A name is there once for each machine that has had it.
std::vector<std::string> interrupted_members(const JudgedRun& judged) {
  if (!judged.is_late) return {std::from_range, judged.run.plan.value().interrupted};
  return {std::from_range, judged.queue.late_ends | std::views::transform(&LateEnd::member)};
}

// REQUIRES: interrupted_members() has any.
WallTime time_of_last_interruption(const JudgedRun& judged) {
  if (!judged.is_late) return WallTime(std::chrono::milliseconds(judged.run.plan.value().last_interrupted_ms));
  return std::ranges::max(judged.queue.late_ends | std::views::transform(&LateEnd::recorded_at));
}

std::size_t shutdown_limit(const JudgedRun& judged) {
  if (!judged.is_late) return shutdowns_allowed(judged.facts, judged.queue);
  return 2 * (judged.queue.order.empty() ? 1 : judged.queue.open());
}

}  // namespace

std::optional<End> find_reported_failure(const JudgedRun& judged) {
  for (const auto& [name, member] : judged.facts.members) {
    if (judged.has_failed(name, member)) return halt_by(judged, name, name + ": " + member.report.note);
    if (auto failure = find_failure_passed_on(judged, member.report)) return failure;
    if (judged.is_skipped(name)) continue;
    if (auto failure = find_past_failure(judged, name, member)) return failure;
  }
  for (const auto& [name, doubts] : judged.facts.bystander_doubts) {
    if (auto failure = find_failure_passed_on(judged, doubts)) return failure;
  }
  return std::nullopt;
}

std::optional<End> find_lost_member(const JudgedRun& judged) {
  const std::set<std::string> lost_by_others = members_lost_by_others(judged);
  for (const auto& [name, member] : judged.facts.members) {
    if (!judged.is_silent_without_excuse(name, member)) continue;
    if (!judged.is_watched(member) && !lost_by_others.contains(name)) continue;
    const std::string& doubt = member.barred_word.note;
    End failure = halt_by(judged, name, name + how_it_fell_silent(member) + (doubt.empty() ? "" : "; " + doubt));
    failure.is_by_silence = true;
    return failure;
  }
  return std::nullopt;
}

std::optional<End> find_repeated_shutdown(const JudgedRun& judged) {
  const Plan& plan = judged.run.plan.value();
  std::size_t count = plan.interrupted.size();
  if (count == 0 || count <= shutdowns_allowed(judged.facts, judged.queue)) {
    // A group that has not passed is still in its first stage, whatever the stage of the rollout is.
    if (plan.interrupted_groups.empty()) return std::nullopt;
    count = std::ranges::max(plan.interrupted_groups | std::views::values);
    if (count <= shutdowns_allowed_in_group(judged.facts, judged.queue, count)) return std::nullopt;
  }
  return halt_by(judged, "",
                 std::to_string(count) + " members have shut down while they tried the version; " +
                     (plan.ended_unhealthy.empty()
                          ? "unless it is the cause, machines end before a soak is over"
                          : names_in_reason({plan.ended_unhealthy.begin(), plan.ended_unhealthy.end()}) +
                                " had turned unhealthy with it"));
}

std::optional<End> find_repeated_setback(const JudgedRun& judged) {
  constexpr std::uint32_t kSetbacksMax = 5;
  const Plan& plan = judged.run.plan.value();
  if (plan.setbacks <= kSetbacksMax) return std::nullopt;
  return halt_by(judged, "",
                 "the members that had passed have all shut down " + std::to_string(plan.setbacks) + " times (" +
                     names_in_reason({plan.passed_earlier.begin(), plan.passed_earlier.end()}) +
                     "); unless the version is the cause, machines end too soon after their soak");
}

std::optional<End> find_repeated_late_shutdown(const JudgedRun& judged) {
  const std::vector<std::string> machines = interrupted_members(judged);
  if (machines.size() <= shutdown_limit(judged)) return std::nullopt;
  const std::set<std::string> names(std::from_range, machines);
  return halt_by(judged, "",
                 std::to_string(machines.size()) + " machines have shut down while they tried the version (" +
                     names_in_reason({std::from_range, names}) +
                     "); unless it is the cause, machines end before a soak is over");
}

bool awaits_calm(const JudgedRun& judged) {
  return has_shutdown_in_trial_within(judged, kCalmBeforeLastTry) &&
         interrupted_members(judged).size() == shutdown_limit(judged);
}

bool has_shutdown_in_trial_within(const JudgedRun& judged, Duration time) {
  if (judged.run.orders.is_at_once) return false;
  return std::ranges::any_of(interrupted_members(judged), [&](const std::string& name) {
    const Participant& member = judged.facts.member(name);
    if (member.is_known()) return (member.is_up() ? member.reporting_for : member.absent_for) < time;
    // This node has started since. A wrong clock shortens its wait, or moves it, but cannot make it endless.
    return std::chrono::abs(judged.facts.wall_time - time_of_last_interruption(judged)) < time;
  });
}

std::optional<End> find_unhealthy_majority(const JudgedRun& judged, const Plan& revised) {
  std::vector<std::string> names;
  std::ranges::copy_if(revised.ended_unhealthy, std::back_inserter(names), [&](const std::string& name) {
    return judged.facts.member(name).phase_in(judged.trial) != Phase::passed;
  });
  const std::size_t passed = judged.queue.ever_passed();
  if (names.empty() || (names.size() <= passed && revised.unhealthy_groups.empty())) return std::nullopt;
  const std::string proof = names.size() > passed ? "it has passed on only " + std::to_string(passed)
                                                  : "one of its changes has passed on no member that gets it";
  return halt_by(judged, "",
                 names_in_reason(names) + " turned unhealthy with the version before a shutdown or a skip; " +
                     proof + ", and a `resume` would continue without those that are away or skipped");
}

}  // namespace hearsay::services::rollout
