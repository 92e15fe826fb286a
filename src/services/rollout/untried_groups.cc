#include "services/rollout/untried_groups.h"

#include <algorithm>

namespace hearsay::services::rollout {

std::set<std::string> groups_left_untried(const Facts& facts, const Queue& queue) {
  std::set<std::string> names = all_group_names(facts);
  // A report may be older than the record that its group has passed with the version before.
  std::erase_if(names, [&](const std::string& name) {
    return facts.tried_groups.contains(name) || queue.groups.is_proven(group_id(facts.present.version, name));
  });
  return names;
}

TriedGroups newly_tried_groups(const Facts& facts, const Queue& queue) {
  TriedGroups tried;
  if (facts.untried_groups.empty()) return tried;
  // Not by their phases, because the last late member is waiting again as soon as it has passed.
  std::set<std::string> passed;
  for (const auto& [name, member] : facts.members) {
    if (facts.is_good(member.report.passed)) passed.insert_range(member.report.groups);
  }
  for (const std::string& name : facts.untried_groups) {
    const std::string id = group_id(facts.good.version, name);
    if (passed.contains(id) && !queue.groups.is_in_first_stage(id)) tried.groups.insert(name);
  }
  return tried;
}

}  // namespace hearsay::services::rollout
