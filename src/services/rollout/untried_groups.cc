#include "services/rollout/untried_groups.h"

#include <algorithm>

namespace hearsay::services::rollout {
namespace {

// The untried groups that get no turn with the last good version for now. Their change has had its turn at a halt
// that still stands, or an operator is replacing it. Until a member has prepared the newer version, that may be
// any.
std::set<std::string> groups_left_to_newer_version(const Facts& facts) {
  const Run& newer = facts.present;
  if (newer.version.empty() || facts.is_present_good() || newer.orders.is_aborted) return {};
  std::set<std::string> names = facts.untried_groups;
  if (newer.halt) {
    std::erase_if(names, [&](const std::string& name) {
      const std::string in_any_version = group_id("", name);
      return std::ranges::none_of(facts.suspect_groups,
                                  [&](const std::string& id) { return id.ends_with(in_any_version); });
    });
  } else {
    for (const std::string& kept : all_group_names(facts)) names.erase(kept);
  }
  return names;
}

}  // namespace

std::set<std::string> groups_left_untried(const Facts& facts, const Queue& queue) {
  // Programs that know nothing of groups cannot tell that a change is gone.
  const auto has_named_groups = [&](const auto& entry) {
    return entry.second.report.all_groups_of == facts.present.version;
  };
  if (std::ranges::none_of(facts.members, has_named_groups)) return facts.untried_groups;
  std::set<std::string> names = all_group_names(facts);
  // A report may be older than the record that its group has passed with the version before.
  std::erase_if(names, [&](const std::string& name) {
    return facts.tried_groups.contains(name) || queue.groups.is_proven(group_id(facts.present.version, name));
  });
  return names;
}

std::set<std::string> newly_tried_groups(const Facts& facts, const Queue& queue) {
  std::set<std::string> tried;
  if (facts.untried_groups.empty()) return tried;
  // Not by their phases, because the last late member is waiting again as soon as it has passed.
  std::set<std::string> passed;
  for (const auto& [name, member] : facts.members) {
    if (facts.is_good(member.report.passed)) passed.insert_range(member.report.groups);
  }
  for (const std::string& name : facts.untried_groups) {
    const std::string id = group_id(facts.good.version, name);
    if (passed.contains(id) && !queue.groups.is_in_first_stage(id)) tried.insert(name);
  }
  return tried;
}

OtherRunsTurns::OtherRunsTurns(const Facts& facts, const Run& run) : facts_(facts), is_late_(&run == &facts.good) {
  if (facts.untried_groups.empty() || run.orders.is_at_once) return;
  const Run& other = is_late_ ? facts.present : facts.good;
  if (is_late_) {
    for (const std::string& group : groups_left_to_newer_version(facts))
      trying_.emplace(group_id(run.version, group), "");
  }
  const std::string trial = other.trial();
  const std::string own_trial = run.trial();
  for (const auto& [name, member] : facts.members) {
    const Report& report = member.report;
    if (!member.may_be_up() || report.trial == own_trial) continue;
    const bool is_announced = member.phase_in(trial) == Phase::announced;
    // Its version may be neither of the two any more, because it finishes its first commands in any case.
    const bool is_unfinished = report.phase == Phase::applying || report.phase == Phase::soaking;
    const bool has_unrecorded_failure = member.phase_in(trial) == Phase::failed && !other.halt;
    if (!is_announced && !is_unfinished && !has_unrecorded_failure) continue;
    for (const std::string& group : facts.untried_groups) {
      if (report.groups.contains(group_id(is_announced ? other.version : report.tried, group)))
        (is_announced ? announced_ : trying_).emplace(group_id(run.version, group), name);
    }
  }
}

bool OtherRunsTurns::holds_back(const std::string& name) const {
  return shares_group(name, trying_) || (is_late_ && shares_group(name, announced_));
}

bool OtherRunsTurns::shares_group(const std::string& name, const MembersByGroup& others) const {
  const std::set<std::string>& groups = facts_.member(name).report.groups;
  return std::ranges::any_of(
      others, [&](const auto& entry) { return entry.second != name && groups.contains(entry.first); });
}

void maybe_suspend_urgent_order(Facts& facts) {
  if (!facts.good_hurried_at) return;
  const auto has_come_later = [ordered_ms = unix_ms_of(*facts.good_hurried_at)](const auto& entry) {
    const Participant& member = entry.second;
    return member.may_be_up() && member.report.fallback == kEmptyVersion &&
           member.report.first_start() > ordered_ms;
  };
  facts.good.orders.is_at_once = std::ranges::none_of(facts.members, has_come_later);
}

}  // namespace hearsay::services::rollout
