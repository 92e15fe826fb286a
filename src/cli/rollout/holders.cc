#include "cli/rollout/holders.h"

#include <algorithm>

#include "cli/rollout/summary.h"
#include "services/rollout/records.h"

namespace hearsay::cli {

RolloutHolders ask_rollout_holders(const ApiClient& client, const api::Rollout& rollout) {
  const auto answer = client.call(api::kFindRolloutHolders, {rollout.now.prefix});
  // An agent of release 0.4 lacks the route, so its status must do.
  const bool can_ask = answer || answer.error().code != Errc::not_found;
  const auto has_confirmed = [&](const api::RolloutMember& member) {
    if (!can_ask) return !is_in_state(member, Rollout::MemberState::down);
    return answer && std::ranges::binary_search(answer->members, member.name);
  };
  RolloutHolders holders;
  std::size_t confirmed = 0;
  for (const api::RolloutMember& member : rollout.members) {
    if (has_confirmed(member)) {
      ++confirmed;
    } else if (!member.note.starts_with(services::rollout::kDepartedNote)) {
      holders.missing.push_back(member.name);
    }
  }
  holders.are_enough = holders.missing.empty() || confirmed >= rollout.needed;
  return holders;
}

}  // namespace hearsay::cli
