#include "services/rollout/unheard_peers.h"

namespace hearsay::services::rollout {
namespace {

// Leaves most of the saved list to the participants.
constexpr std::size_t kUnheardPeersMax = 256;

}  // namespace

void find_unheard_peers(const component::Context& context, FormerParticipants& former, Facts& facts) {
  facts.unheard_peers.clear();
  facts.dropped_peers.clear();
  FormerParticipants::LastUp& from_earlier_runs = former.unheard_of(facts.prefix);
  if (!facts.may_have_unknown_plan()) {
    if (facts.blocked_by != Rollout::Cause::incomplete) from_earlier_runs.clear();
    return;
  }
  const table::MemberTable& members = context.members;
  const auto is_settled = [&](const std::string& name) {
    const MemberId id = members.find(name);
    const bool is_heard =
        id.valid() && (members.row(id).incarnation != 0 || table::is_leaving_or_left(members.row(id)));
    return is_heard || members.prunes().time_of(name) || facts.is_skipped(name) || former.has_left_lately(name);
  };
  std::erase_if(from_earlier_runs, [&](const auto& entry) { return is_settled(entry.first); });
  facts.unheard_peers = from_earlier_runs;
  const WallTime started = std::chrono::ceil<LastUpStep>(members.arrival().started);
  for (const std::string& name : members.arrival().saved_peers) {
    if (facts.unheard_peers.size() >= kUnheardPeersMax) break;
    if (!is_settled(name)) facts.unheard_peers.emplace(name, started);
  }
  if (members.arrival().missed > 0) return;  // they may still turn up
  for (const auto& [name, last_up] : facts.unheard_peers) {
    if (!members.find(name).valid()) facts.dropped_peers.emplace(name, last_up);
  }
}

}  // namespace hearsay::services::rollout
