#include "services/rollout/unheard_peers.h"

namespace hearsay::services::rollout {
namespace {

// Leaves most of the saved list to the participants.
constexpr std::size_t kUnheardPeersMax = 256;

std::map<std::string, WallTime> peers_missed_since_start(const component::Context& context) {
  const table::MemberTable& members = context.members;
  std::map<std::string, WallTime> peers;
  const auto add = [&](std::string_view name, Duration ago) {
    if (peers.size() < kUnheardPeersMax) peers.emplace(name, std::chrono::ceil<LastUpStep>(context.now.wall - ago));
  };
  for (const MemberId id : members.order()) {
    const table::Row& row = members.row(id);
    if (row.incarnation == 0 && !members.is_self(id) && !table::is_leaving_or_left(row))
      add(members.name(id), context.now.steady - row.status_since);
  }
  for (const std::string& name : members.arrival().missed_names) add(name, {});
  return peers;
}

}  // namespace

void find_unheard_peers(const component::Context& context, FormerParticipants& former, Facts& facts) {
  facts.unheard_peers.clear();
  facts.dropped_peers.clear();
  FormerParticipants::LastUp& saved = former.unheard_of(facts.prefix);
  if (!facts.may_have_unknown_plan()) {
    if (facts.blocked_by != Rollout::Cause::incomplete) saved.clear();
    return;
  }
  const table::MemberTable& members = context.members;
  std::erase_if(saved, [&](const auto& entry) {
    const std::string& name = entry.first;
    return members.find(name).valid() || members.prunes().time_of(name) || facts.is_skipped(name);
  });
  facts.unheard_peers = peers_missed_since_start(context);
  for (const auto& [name, last_up] : saved) {
    if (!members.arrival().missed_names.contains(name)) facts.dropped_peers.emplace(name, last_up);
  }
}

}  // namespace hearsay::services::rollout
