#include "services/rollout/groups.h"

#include <algorithm>

#include "services/rollout/queue.h"
#include "services/rollout/stages.h"

namespace hearsay::services::rollout {

std::set<std::string> group_ids(const std::string& version, const std::vector<std::string>& names) {
  std::set<std::string> ids;
  for (const std::string& name : names) ids.insert(version + "." + id_of({name}));
  return ids;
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
  for (const auto& [group, count] : counts) {
    if (follows_plan && run.plan.value().proven_groups.contains(group)) continue;
    const std::size_t first_stage = stage_ends(stages, count.members).front();
    if (count.passed < first_stage) first_stage_of_unproven_.emplace(group, first_stage);
  }
}

bool Groups::are_proven(const Participant& member) const {
  return std::ranges::all_of(member.report.groups, [this](const std::string& group) { return is_proven(group); });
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

}  // namespace hearsay::services::rollout
