#include "services/rollout/bystanders.h"

#include <set>
#include <string_view>

#include "membership/component/ephemeral.h"
#include "services/rollout/end_witness.h"
#include "services/rollout/own_view.h"

namespace hearsay::services::rollout {
namespace {

// Keeps the plan small where few members of a large cluster take part.
constexpr std::size_t kBystandersMax = 256;

class BystanderSearch {
 public:
  BystanderSearch(const Context& context, const FormerParticipants& former, const ReadLife& life_of,
                  const Facts& facts)
      : context_(context), former_(former), life_of_(life_of), facts_(facts) {}

  std::map<std::string, Bystander> find() const {
    std::map<std::string, Bystander> found;
    const std::optional<Plan>& plan = facts_.present.plan;
    if (plan) {
      for (const auto& [name, planned_run] : plan->bystanders)
        found[name] = {state_of(name, planned_run), run_of(name)};
    }
    // An agent that this node meets after its own restart may have missed as much as this node has.
    if (plan && facts_.may_predate_start) return found;
    for (const MemberId id : members_.order()) {
      if (found.size() >= kBystandersMax) break;
      const std::string name(members_.name(id));
      if (!found.contains(name) && is_candidate(id, name)) found[name] = {Bystander::State::steady, run_of(name)};
    }
    return found;
  }

 private:
  // The incarnation shows a restart with the disk, and that the agent has been taken for failed. Without its disk
  // it begins at the same incarnation again, and then only the life of its published values differs.
  std::uint64_t run_of(const std::string& name) const {
    const MemberId id = members_.find(name);
    return id.valid() ? std::uint64_t{members_.row(id).incarnation} << 32 | life_of_(name) : 0;
  }

  Bystander::State state_of(const std::string& name, std::uint64_t planned_run) const {
    if (facts_.member(name).is_reporting) return Bystander::State::gone;
    const MemberId id = members_.find(name);
    if (!id.valid() || (!is_seen(members_, id) && is_only_saved(context_, name))) return state_of_unmet(name);
    if (has_left_or_shut_down(members_, id) || has_shut_down(members_, id, facts_, former_))
      return Bystander::State::gone;
    if (!is_seen(members_, id)) return Bystander::State::down;
    const Duration known_for = context_.now.steady - members_.row(id).status_since;
    // Every agent publishes its release. An embedded node that publishes nothing cannot show that it has kept
    // running.
    if (run_of(name) == planned_run && life_of_(name) != 0)
      return known_for < kRecordsWait ? Bystander::State::awaited : Bystander::State::steady;
    // It may first have to add new machines from its saved list to the plan.
    return known_for < kReportWait ? Bystander::State::awaited : Bystander::State::restarted;
  }

  // That the table lacks it says nothing. It may have joined while this node was down, and the peers may be too new
  // to know it. They are asked whether it has left (departures.h).
  Bystander::State state_of_unmet(const std::string& name) const {
    if (former_.has_left_lately(name) || members_.prunes().time_of(name)) return Bystander::State::gone;
    const bool may_turn_up = !members_.find(name).valid() && members_.arrival().missed > 0;
    return may_turn_up ? Bystander::State::awaited : Bystander::State::down;
  }

  // An ephemeral member never returns, and a Serf agent has no keys.
  bool is_candidate(MemberId id, const std::string& name) const {
    const table::Row& row = members_.row(id);
    if (!seems_running(members_, id) || row.is_plain) return false;
    if (facts_.member(name).is_known() || planned_.contains(name)) return false;
    // If its sync reports a moment later than its other values, the next edition drops it again.
    const bool may_yet_report = context_.now.steady - row.status_since < kReportWait && life_of_(name) == 0;
    return !may_yet_report && !component::is_ephemeral(members_, id);
  }

  std::set<std::string_view> planned_members() const {
    const std::optional<Plan>& plan = facts_.present.plan;
    if (!plan) return {};
    std::set<std::string_view> names(plan->order.begin(), plan->order.end());
    names.insert(plan->absent.begin(), plan->absent.end());
    names.insert(plan->gone.begin(), plan->gone.end());
    return names;
  }

  const Context& context_;
  const FormerParticipants& former_;
  const ReadLife& life_of_;
  const Facts& facts_;
  const table::MemberTable& members_ = context_.members;
  const std::set<std::string_view> planned_ = planned_members();
};

}  // namespace

void find_bystanders(const Context& context, const FormerParticipants& former, const ReadLife& life_of,
                     Facts& facts) {
  facts.bystanders.clear();
  if (facts.present.version.empty() || facts.is_present_good()) return;
  facts.bystanders = BystanderSearch(context, former, life_of, facts).find();
}

}  // namespace hearsay::services::rollout
