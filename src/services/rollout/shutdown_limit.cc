#include "services/rollout/shutdown_limit.h"

#include <algorithm>
#include <set>

namespace hearsay::services::rollout {
namespace {

// Two stages' worth may be bad luck. A scale-in or a rolling restart hits more, but it also ends members that never
// had the version. So each eighth of the fleet that has ended like that allows another stage's worth.
std::size_t stages_of_shutdowns_allowed(const Facts& facts, std::size_t ends_under_suspicion) {
  const Plan& plan = facts.present.plan.value();
  std::set<std::string> fleet = plan.gone;
  fleet.insert(plan.order.begin(), plan.order.end());
  fleet.insert(plan.absent.begin(), plan.absent.end());
  // Otherwise the machines that replace a fleet would lower the limit that its scale-in has raised.
  std::erase_if(fleet, [&](const std::string& name) {
    return plan.added.contains(name) && !plan.gone.contains(name) && !has_returned(facts, name);
  });
  const auto has_ended_otherwise = [&](const std::string& name) {
    // The plan of a very large fleet does not name all excluded members.
    const bool is_excluded = plan.excluded.contains(name) || facts.member(name).report.excluded == plan.version;
    return (plan.gone.contains(name) || has_returned(facts, name)) && !plan.interrupted.contains(name) &&
           !is_excluded;
  };
  const auto ended = static_cast<std::size_t>(std::ranges::count_if(fleet, has_ended_otherwise));
  const std::size_t eighths =
      fleet.empty() ? 0 : 8 * (ended - std::min(ended, ends_under_suspicion)) / fleet.size();
  return 2 + eighths;
}

}  // namespace

// Members that have passed count even if they have ended since, and the rollout has returned to an earlier stage.
std::size_t largest_stage_reached(const Facts& facts, const Queue& queue) {
  std::size_t largest = std::max<std::size_t>(facts.present.plan.value().largest_stage, 1);
  for (std::size_t stage = 0; stage < queue.stage_at(queue.ever_passed()); ++stage)
    largest = std::max(largest, queue.ends[stage] - (stage == 0 ? 0 : queue.ends[stage - 1]));
  return largest;
}

std::size_t shutdowns_allowed(const Facts& facts, const Queue& queue) {
  return stages_of_shutdowns_allowed(facts, 0) * largest_stage_reached(facts, queue);
}

// Ends in the last stage usually count as a scale-in, but those of the group itself must not raise its limit.
std::size_t shutdowns_allowed_in_group(const Facts& facts, const Queue& queue, std::size_t interrupted) {
  const std::size_t in_last_stage = std::min(interrupted, facts.present.plan.value().interrupted_last.size());
  return stages_of_shutdowns_allowed(facts, in_last_stage) * std::max<std::size_t>(queue.ends.front(), 1);
}

}  // namespace hearsay::services::rollout
