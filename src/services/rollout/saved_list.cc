#include "services/rollout/saved_list.h"

#include <algorithm>

#include "services/rollout/former_participants.h"
#include "services/rollout/queue.h"

namespace hearsay::services::rollout {
namespace {

// If this node stops so soon after another member, the whole cluster may be shutting down. Then each member would
// take itself and the slower ones for the fleet.
constexpr Duration kCommonShutdown = std::chrono::seconds(30);

bool knows_all_that_count(const Facts& facts, Duration age) {
  if (facts.has_whole_saved_list) return true;
  const auto is_only_in_plan = [&](const auto& entry) {
    return !entry.second.is_known() && is_counted(entry.second, {}) && !facts.former.contains(entry.first);
  };
  const auto has_reported_long = [&](const auto& entry) {
    return entry.second.is_known() && entry.second.reporting_for + age >= kReportWait;
  };
  return facts.knows_fleet && std::ranges::none_of(facts.members, is_only_in_plan) &&
         std::ranges::any_of(facts.members, has_reported_long);
}

}  // namespace

void append_to_saved_list(const Facts& facts, Duration age, WallTime now, std::vector<RolloutParticipant>& saved) {
  // With a list, the next run would take itself and the new machines around it for the fleet.
  if (facts.may_have_outdated_plan) return;
  const std::size_t before = saved.size();
  // If not all can be saved, these come last, because the saved peers and the last plan name them, too.
  std::vector<RolloutParticipant> permanent;
  for (const auto& [name, member] : facts.members) {
    const Duration absent_for = member.is_up() ? Duration{} : member.absent_for + age;
    const bool has_shut_down = member.presence == Presence::departed && !member.has_left && !member.is_leaving;
    const bool may_return = has_shut_down && !member.is_ephemeral && absent_for < kCommonShutdown;
    if (!is_in_fleet(facts, name) && !may_return) continue;
    const WallTime last_up = std::chrono::ceil<LastUpStep>(now - absent_for);
    (member.is_ephemeral ? saved : permanent).push_back({facts.prefix, name, last_up});
  }
  saved.insert(saved.end(), permanent.begin(), permanent.end());
  if (saved.size() > before) saved.back().ends_list = knows_all_that_count(facts, age);
}

void append_unheard_peers(const Facts& facts, std::vector<RolloutParticipant>& saved) {
  std::map<std::string, WallTime> unsaved = facts.unheard_peers;
  for (const RolloutParticipant& member : saved) {
    if (member.kind == RolloutParticipant::Kind::unheard && member.prefix == facts.prefix)
      unsaved.erase(member.name);
  }
  for (const auto& [name, last_up] : unsaved)
    saved.push_back({facts.prefix, name, last_up, RolloutParticipant::Kind::unheard});
}

}  // namespace hearsay::services::rollout
