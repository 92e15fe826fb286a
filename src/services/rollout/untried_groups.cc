#include "services/rollout/untried_groups.h"

#include <algorithm>

namespace hearsay::services::rollout {
namespace {

// Programs that know nothing of groups cannot tell that a change is gone.
bool are_present_groups_known(const Facts& facts) {
  if (facts.present.plan && !facts.present.plan->all_groups.empty()) return true;
  return std::ranges::any_of(
      facts.members, [&](const auto& entry) { return entry.second.report.all_groups_of == facts.present.version; });
}

bool is_suspect_in_any_version(const Facts& facts, const std::string& name) {
  const std::string ending = group_id("", name);
  return std::ranges::any_of(facts.suspect_groups, [&](const std::string& id) { return id.ends_with(ending); });
}

// The untried groups that get no turn with the last good version for now. An operator is replacing their change, or
// it has had its turn at a halt that still stands.
std::set<std::string> groups_left_to_newer_version(const Facts& facts) {
  const Run& newer = facts.present;
  if (newer.version.empty() || facts.is_present_good() || newer.orders.is_aborted) return {};
  // Until a member has prepared the newer version, it may replace any change. But none prepares a halted one.
  const bool is_unknown_halt = newer.halt && !are_present_groups_known(facts);
  const std::set<std::string> kept = is_unknown_halt ? facts.untried_groups : all_group_names(facts);
  std::set<std::string> names = facts.untried_groups;
  std::erase_if(names, [&](const std::string& name) {
    return kept.contains(name) && !(newer.halt && is_suspect_in_any_version(facts, name));
  });
  return names;
}

}  // namespace

std::set<std::string> groups_left_untried(const Facts& facts, const Queue& queue) {
  if (!are_present_groups_known(facts)) return facts.untried_groups;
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
  const std::string trial = run.trial();
  const WatchedRun other{facts, is_late_ ? facts.present : facts.good};
  for (const auto& [name, member] : facts.members) {
    if (member.report.trial == trial) continue;
    if (member.may_be_up() || member.is_going_back() || other.is_halt_due_for(name, member))
      note_use_by(name, run, other);
  }
  if (is_late_)
    left_to_newer_version_ = group_ids(run.version, {std::from_range, groups_left_to_newer_version(facts)});
}

void OtherRunsTurns::note_use_by(const std::string& name, const Run& run, const WatchedRun& other) {
  const Participant& member = facts_.member(name);
  const Report& report = member.report;
  const auto add = [&](const std::string& version, MembersByGroup& users) {
    for (const std::string& group : facts_.untried_groups) {
      if (report.groups.contains(group_id(version, group))) users.emplace(group_id(run.version, group), name);
    }
  };
  // Its version may be neither of the two any more, because it finishes its first commands in any case.
  if (report.phase == Phase::applying || report.phase == Phase::soaking) return add(report.tried, trying_);
  if (other.phase_with_version(member) == Phase::announced) add(other.run.version, announced_);
  // Only the record of the halt will tell this run of that failure.
  if (other.phase_with_version(member) == Phase::failed && !other.run.halt) add(report.tried, trying_);
}

bool OtherRunsTurns::holds_back(const std::string& name) const {
  const std::set<std::string>& groups = facts_.member(name).report.groups;
  const bool is_left_to_newer = std::ranges::find_first_of(groups, left_to_newer_version_) != groups.end();
  return is_in_use_by_another(name, trying_) || (is_late_ && is_in_use_by_another(name, announced_)) ||
         is_left_to_newer;
}

bool OtherRunsTurns::is_in_use_by_another(const std::string& name, const MembersByGroup& users) const {
  const std::set<std::string>& groups = facts_.member(name).report.groups;
  return std::ranges::any_of(
      users, [&](const auto& entry) { return entry.second != name && groups.contains(entry.first); });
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
