#include "services/rollout/late_ends.h"

#include <algorithm>

#include "services/rollout/groups.h"

namespace hearsay::services::rollout {
namespace {

bool has_end_of_machine(const std::vector<LateEnd>& ends, const std::string& member, std::uint64_t first_start) {
  return std::ranges::any_of(
      ends, [&](const LateEnd& end) { return end.member == member && end.first_start == first_start; });
}

bool has_ended_in_late_turn(const Facts& facts, const std::string& name, const std::string& trial) {
  const Participant& member = facts.member(name);
  const Report& report = member.report;
  const bool has_ended = !member.is_barred && (member.has_departed() || member.presence == Presence::stopped);
  const bool had_turn = report.trial == trial && report.stage != 0 && !facts.is_good(report.passed);
  if (!has_ended || !had_turn || !(is_trying(report.phase) || report.interruptions > 0)) return false;
  // Late members take their turns in the same trial as the stages did.
  const auto& plan = facts.good.plan;
  return !plan || !(plan->interrupted.contains(name) || plan->interrupted_last.contains(name));
}

bool does_late_end_count(const Facts& facts, const LateEnd& end) {
  const Participant& member = facts.member(end.member);
  const bool is_same_machine = member.is_known() && member.report.first_start() == end.first_start;
  const bool has_returned = is_same_machine && (member.may_be_up() || facts.is_good(member.report.passed));
  if (has_returned || facts.good.orders.left_out.contains(end.member)) return false;
  const auto is_untried = [&](const std::string& group) { return facts.untried_groups.contains(group); };
  return std::ranges::any_of(end.untried_groups, is_untried) ||
         (end.had_turned_unhealthy && facts.wall_time - end.recorded_at < kUnhealthyEndCounted);
}

}  // namespace

std::vector<LateEnd> unrecorded_late_ends(const Facts& facts) {
  const std::string trial = facts.good.trial();
  std::vector<LateEnd> ends;
  for (const auto& [name, member] : facts.members) {
    const Report& report = member.report;
    if (member.is_up() || !has_ended_in_late_turn(facts, name, trial) ||
        has_end_of_machine(facts.late_ends, name, report.first_start()))
      continue;
    LateEnd end{.trial = trial,
                .member = name,
                .first_start = report.first_start(),
                .had_turned_unhealthy = report.has_turned_unhealthy,
                .recorded_at = facts.wall_time};
    for (const std::string& group : facts.untried_groups) {
      if (report.groups.contains(group_id(facts.good.version, group))) end.untried_groups.insert(group);
    }
    if (does_late_end_count(facts, end)) ends.push_back(std::move(end));
  }
  return ends;
}

std::vector<LateEnd> counted_late_ends(const Facts& facts) {
  std::vector<LateEnd> ends = unrecorded_late_ends(facts);
  // Two members may have recorded the same end by different reports.
  for (const LateEnd& end : facts.late_ends) {
    if (does_late_end_count(facts, end) && !has_end_of_machine(ends, end.member, end.first_start))
      ends.push_back(end);
  }
  return ends;
}

}  // namespace hearsay::services::rollout
