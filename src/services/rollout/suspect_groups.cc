#include "services/rollout/suspect_groups.h"

#include <algorithm>
#include <iterator>
#include <ranges>

namespace hearsay::services::rollout {

std::set<std::string> suspects_of_halt(const Facts& facts, const Queue& queue, const std::string& failed) {
  const Run& run = facts.present;
  std::set<std::string> groups = facts.member(failed).report.groups;
  const auto add_unproven = [&](const auto& ids) {
    for (const std::string& id : ids) {
      if (!queue.groups.is_proven(id)) groups.insert(id);
    }
  };
  // They go back now, perhaps just before they would have failed.
  for (const auto& [name, member] : facts.members) {
    if (member.report.tried == run.version) add_unproven(member.report.groups);
  }
  // The report that they have begun may still be on the way.
  for (const std::string& name : queue.head()) add_unproven(facts.member(name).report.groups);
  if (run.plan) {
    add_unproven(run.plan->unhealthy_groups);
    add_unproven(run.plan->interrupted_groups | std::views::keys);
  }
  std::erase_if(groups, [&](const std::string& id) { return !id.starts_with(run.version); });
  return groups;
}

std::set<std::string> suspects_of_late_halt(const Facts& facts, const Queue& queue) {
  const Run& run = facts.good;
  const std::set<std::string> untried = group_ids(run.version, {std::from_range, facts.untried_groups});
  std::set<std::string> groups;
  for (const auto& [name, member] : facts.members) {
    if (member.stage_in(run.trial()) != 0)
      std::ranges::set_intersection(member.report.groups, untried, std::inserter(groups, groups.end()));
  }
  for (const LateEnd& end : queue.late_ends)
    groups.merge(group_ids(run.version, {std::from_range, end.untried_groups}));
  return groups;
}

std::set<std::string> suspects_of_abort(const Facts& facts) {
  std::set<std::string> groups;
  for (const auto& [name, member] : facts.members) groups.insert_range(member.report.groups);
  if (const auto& plan = facts.present.plan) {
    groups.insert_range(plan->proven_groups);
    groups.insert_range(plan->missed_groups | std::views::keys);
  }
  std::erase_if(groups, [&](const std::string& id) { return !id.starts_with(facts.present.version); });
  return groups;
}

bool awaits_suspect_group(const Facts& facts, const Queue& queue) {
  const std::string& version = facts.present.version;
  std::set<std::string> carried;
  for (const std::string& id : facts.suspect_groups) {
    const std::size_t dot = id.find('.');
    if (dot != std::string::npos && !id.starts_with(version)) carried.insert(version + id.substr(dot));
  }
  if (carried.empty() || facts.present.orders.is_at_once) return false;
  return std::ranges::any_of(all_group_names(facts), [&](const std::string& name) {
    const std::string id = group_id(version, name);
    return carried.contains(id) && !queue.groups.is_proven(id);
  });
}

}  // namespace hearsay::services::rollout
