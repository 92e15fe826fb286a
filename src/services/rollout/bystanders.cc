#include "services/rollout/bystanders.h"

#include <algorithm>

#include "membership/component/ephemeral.h"
#include "services/rollout/end_witness.h"
#include "services/rollout/own_view.h"

namespace hearsay::services::rollout {
namespace {

// More than half of so many is easily reached, and the plan stays small.
constexpr std::size_t kBystandersMax = 5;

// Without news of its own, this node goes by what its peers have told it.
Presence presence_of_unmet(const Context& context, const FormerParticipants& former, const Facts& facts,
                           const std::string& name) {
  if (former.has_left_lately(name)) return Presence::departed;
  if (context.members.find(name).valid()) return Presence::down;
  if (context.members.arrival().missed > 0) return Presence::unsure;
  // A saved peer gets no row if a member that has kept running says that it is gone.
  return facts.has_saved_list ? Presence::departed : Presence::down;
}

Presence presence_of(const Context& context, const FormerParticipants& former, const Facts& facts,
                     const std::string& name) {
  if (facts.member(name).is_reporting) return Presence::removed;
  const table::MemberTable& members = context.members;
  const MemberId id = members.find(name);
  if (!id.valid() || (!is_seen(members, id) && is_only_saved(context, name)))
    return presence_of_unmet(context, former, facts, name);
  const table::Row& row = members.row(id);
  const bool has_left = table::is_leaving_or_left(row) && !is_only_forgotten(members, id);
  if (has_left || members.has_said_farewell(id)) return Presence::departed;
  if (!is_seen(members, id)) return Presence::down;
  // Its keys must arrive, and it may first have to add new machines from its saved list to the plan.
  return context.now.steady - row.status_since < kReportWait ? Presence::unsure : Presence::up;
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
    for (const std::string& name : plan->bystanders)
      facts.bystanders[name] = presence_of(context, former, facts, name);
  }
  for (const MemberId id : context.members.order()) {
    if (facts.bystanders.size() >= kBystandersMax) break;
    if (is_candidate(context, facts, id)) facts.bystanders.emplace(context.members.name(id), Presence::up);
  }
}

}  // namespace hearsay::services::rollout
