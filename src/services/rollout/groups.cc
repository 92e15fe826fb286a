#include "services/rollout/groups.h"

#include <algorithm>

#include "services/rollout/queue.h"
#include "services/rollout/stages.h"

namespace hearsay::services::rollout {

std::string group_id(const std::string& version, const std::string& name) { return version + "." + id_of({name}); }

std::set<std::string> group_ids(const std::string& version, const std::vector<std::string>& names) {
  std::set<std::string> ids;
  for (const std::string& name : names) ids.insert(group_id(version, name));
  return ids;
}

std::set<std::string> all_group_names(const Facts& facts) {
  std::set<std::string> names;
  if (facts.present.plan) names = facts.present.plan->all_groups;
  for (const auto& [name, member] : facts.members) {
    if (member.report.all_groups_of == facts.present.version) names.insert_range(member.report.all_groups);
  }
  return names;
}

Groups::Groups(const Facts& facts, const Run& run, const std::vector<std::string>& order,
               const std::string& stages) {
  struct Count {
    std::size_t members = 0;
    std::size_t passed = 0;
  };
  // Late members have stages of their own, so earlier passes do not count for them.
  const bool follows_plan = &run == &facts.present;
  std::map<std::string, Count> counts;
  const std::string trial = run.trial();
  for (const std::string& name : order) {
    const Participant& member = facts.member(name);
    for (const std::string& group : member.report.groups) {
      if (!group.starts_with(run.version)) continue;
      ++counts[group].members;
      if (member.phase_in(trial) == Phase::passed || (follows_plan && has_ever_passed(member, run)))
        ++counts[group].passed;
    }
  }
  if (follows_plan) proven_ = run.plan.value().proven_groups;
  for (const auto& [group, count] : counts) {
    const std::size_t first_stage = stage_ends(stages, count.members).front();
    if (count.passed >= first_stage) proven_.insert(group);
    if (!proven_.contains(group)) first_stage_of_unproven_.emplace(group, first_stage);
  }
}

bool Groups::are_proven(const Participant& member) const {
  return std::ranges::none_of(member.report.groups,
                              [this](const std::string& group) { return is_in_first_stage(group); });
}

std::set<std::string> Groups::admitted(const Facts& facts, std::span<const std::string> members) const {
  std::map<std::string, std::size_t> room = first_stage_of_unproven_;
  const auto is_full = [&room](const std::string& group) { return room.contains(group) && room.at(group) == 0; };
  std::set<std::string> names;
  for (const std::string& name : members) {
    const std::set<std::string>& groups = facts.member(name).report.groups;
    if (std::ranges::none_of(groups, is_full)) names.insert(name);
    // Even one that waits for another group keeps its place in this one, because it may have begun by its own view.
    for (const std::string& group : groups) {
      if (room.contains(group) && !is_full(group)) --room.at(group);
    }
  }
  return names;
}

void Groups::note_pass(const Participant& member, Plan& plan) const {
  for (const std::string& group : member.report.groups) {
    if (proven_.contains(group) && plan.proven_groups.size() < kRolloutGroupsMax) plan.proven_groups.insert(group);
  }
}

void Groups::note_absence(const Participant& member, bool has_ended_unhealthy, Plan& plan) const {
  for (const std::string& group : member.report.groups) {
    if (!group.starts_with(plan.version) || proven_.contains(group)) continue;
    if (plan.missed_groups.size() < kRolloutGroupsMax) plan.missed_groups.try_emplace(group, 0);
    if (has_ended_unhealthy && plan.missed_groups.contains(group)) plan.unhealthy_groups.insert(group);
  }
}

void Groups::note_end(const Participant& member, WallTime now, bool was_in_trial, Plan& plan) {
  for (const std::string& group : member.report.groups) {
    const auto missed = plan.missed_groups.find(group);
    if (missed == plan.missed_groups.end()) continue;
    missed->second = unix_ms_of(now);
    if (was_in_trial) ++plan.interrupted_groups[group];
  }
}

void Groups::forget_ends_in_proven_groups(Plan& plan) const {
  for (const std::string& group : proven_) {
    plan.missed_groups.erase(group);
    plan.interrupted_groups.erase(group);
    plan.unhealthy_groups.erase(group);
  }
}

// A wrong clock shortens this wait, or moves it, but cannot make it endless.
bool awaits_new_group_member(const Plan& plan, const Facts& facts) {
  constexpr std::uint64_t kWaitMs = kNewGroupMemberWait / std::chrono::milliseconds(1);
  if (facts.present.orders.is_at_once) return false;
  const auto now = unix_ms_of(facts.wall_time);
  return std::ranges::any_of(plan.missed_groups, [now](const auto& entry) {
    return entry.second != 0 && std::max(now, entry.second) - std::min(now, entry.second) < kWaitMs;
  });
}

}  // namespace hearsay::services::rollout
