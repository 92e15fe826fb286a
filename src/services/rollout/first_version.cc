#include "services/rollout/first_version.h"

#include <algorithm>

namespace hearsay::services::rollout {
namespace {

// Whether this member has a version to protect, or has taken part before this one came.
bool has_past_before(const Report& report, const std::string& version) {
  const auto is_another = [&](const std::string& held) {
    return !held.empty() && held != kLocalVersion && held != version;
  };
  if (is_another(report.has) || is_another(report.fallback)) return true;
  return !report.trial.empty() && (report.tried != version || report.trial != first_run_of(version).trial());
}

// A member that took part before this node started has not reported since, so it may have had another version.
// Being listed is not enough: in a new cluster, a peer's list can arrive just before the reports.
bool may_miss_earlier_version(const Facts& facts) {
  return !facts.former.empty() && (facts.has_whole_saved_list || facts.awaits_former || !facts.unheard.empty());
}

}  // namespace

Run first_run_of(const std::string& version) { return {version, id_of({version, ""})}; }

// An isolated node cannot know what the others have.
bool is_present_first(const Facts& facts) {
  if (!facts.knows_fleet || !facts.good.version.empty() || facts.present.plan || facts.present.orders.attempt > 0)
    return false;
  const std::string trial = facts.present.trial();
  const bool has_begun_as_first = std::ranges::any_of(facts.members, [&](const auto& member) {
    return member.second.report.is_new && member.second.report.trial == trial;
  });
  // The members that had an earlier version may all be gone, and then only its record tells.
  if (!has_begun_as_first && (facts.has_other_run || may_miss_earlier_version(facts))) return false;
  const auto has_past = [&](const auto& member) {
    const Report& report = member.second.report;
    // Release 0.4 names a trial as soon as any other member does.
    const bool only_follows = has_begun_as_first && report.format < kReportFormat && report.trial == trial &&
                              (report.has.empty() || report.has == facts.present.version);
    return !only_follows && has_past_before(report, facts.present.version);
  };
  return std::ranges::none_of(facts.members, has_past);
}

bool is_good_first(const Facts& facts) {
  return !facts.good.plan && facts.good.id == first_run_of(facts.good.version).id;
}

std::string member_retrying(const Facts& facts) {
  const std::string trial = facts.shown().trial();
  for (const auto& [name, member] : facts.members) {
    if (member.is_up() && member.phase_in(trial) == Phase::applying && !member.report.note.empty()) return name;
  }
  return {};
}

bool admits_first_syncs(const Facts& facts) {
  const auto has_passed = [&good = facts.good.version](const auto& member) {
    const Report& report = member.second.report;
    return report.passed == good || (report.fallback == good && !report.is_unproven);
  };
  return facts.is_present_good() && is_good_first(facts) && facts.good.orders.attempt == 0 &&
         std::ranges::none_of(facts.members, has_passed) && member_retrying(facts).empty();
}

}  // namespace hearsay::services::rollout
