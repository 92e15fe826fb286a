#include "services/rollout/bystanders.h"

#include <algorithm>

#include "membership/component/ephemeral.h"
#include "services/rollout/end_witness.h"
#include "services/rollout/own_view.h"

namespace hearsay::services::rollout {
namespace {

// Keeps the plan small where few members of a large cluster take part.
constexpr std::size_t kBystandersMax = 256;

// Without news of its own, this node goes by what its peers have told it.
Bystander::State state_of_unmet(const Context& context, const FormerParticipants& former, const Facts& facts,
                                const std::string& name) {
  if (former.has_left_lately(name)) return Bystander::State::gone;
  if (context.members.find(name).valid()) return Bystander::State::down;
  if (context.members.arrival().missed > 0) return Bystander::State::awaited;
  // A saved peer gets no row if a member that has kept running says that it is gone.
  return facts.has_saved_list ? Bystander::State::gone : Bystander::State::down;
}

Bystander::State state_of(const Context& context, const FormerParticipants& former, const Facts& facts,
                          const std::string& name, std::uint64_t planned_incarnation) {
  if (facts.member(name).is_reporting) return Bystander::State::gone;
  const table::MemberTable& members = context.members;
  const MemberId id = members.find(name);
  if (!id.valid() || (!is_seen(members, id) && is_only_saved(context, name)))
    return state_of_unmet(context, former, facts, name);
  const table::Row& row = members.row(id);
  const bool has_left = table::is_leaving_or_left(row) && !is_only_forgotten(members, id);
  if (has_left || members.has_said_farewell(id)) return Bystander::State::gone;
  if (!is_seen(members, id)) return Bystander::State::down;
  const Duration known_for = context.now.steady - row.status_since;
  if (row.incarnation == planned_incarnation)
    return known_for < kRecordsWait ? Bystander::State::awaited : Bystander::State::steady;
  // It may first have to add new machines from its saved list to the plan.
  return known_for < kReportWait ? Bystander::State::awaited : Bystander::State::restarted;
}

bool has_place_in(const Plan& plan, const std::string& name) {
  return plan.absent.contains(name) || plan.gone.contains(name) || std::ranges::count(plan.order, name) > 0;
}

// An ephemeral member never returns, and a Serf agent has no keys.
bool is_candidate(const Context& context, const Facts& facts, MemberId id) {
  const table::MemberTable& members = context.members;
  const table::Row& row = members.row(id);
  const bool may_yet_report = context.now.steady - row.status_since < kReportWait;
  if (!seems_running(members, id) || row.is_plain || may_yet_report) return false;
  const std::string name(members.name(id));
  if (facts.member(name).is_known() || component::is_ephemeral(members, id)) return false;
  return !facts.present.plan || !has_place_in(*facts.present.plan, name);
}

}  // namespace

void find_bystanders(const Context& context, const FormerParticipants& former, Facts& facts) {
  facts.bystanders.clear();
  if (facts.present.version.empty() || facts.is_present_good()) return;
  if (const auto& plan = facts.present.plan) {
    for (const auto& [name, incarnation] : plan->bystanders) {
      const MemberId id = context.members.find(name);
      facts.bystanders[name] = {state_of(context, former, facts, name, incarnation),
                                id.valid() ? context.members.row(id).incarnation : 0};
    }
    // An agent that this node meets after its own restart may have missed as much as this node has.
    if (facts.may_predate_start) return;
  }
  for (const MemberId id : context.members.order()) {
    if (facts.bystanders.size() >= kBystandersMax) break;
    if (is_candidate(context, facts, id))
      facts.bystanders.emplace(context.members.name(id),
                               Bystander{Bystander::State::steady, context.members.row(id).incarnation});
  }
}

}  // namespace hearsay::services::rollout
