#include "cli/rollout/holders.h"

#include <algorithm>

#include "base/listed.h"
#include "cli/rollout/summary.h"

namespace hearsay::cli {
namespace {

RolloutHolders::Share share_of_holders(std::size_t confirmed, std::size_t missing, std::size_t needed) {
  using Share = RolloutHolders::Share;
  if (missing == 0 || confirmed > needed) return Share::most;
  if (confirmed < needed) return Share::too_few;
  return missing < needed ? Share::most : Share::half;
}

}  // namespace

std::string RolloutHolders::who_is_missing() const {
  return error ? "the members could not be asked: " + error->cause : "missing are " + base::listed(missing);
}

RolloutHolders ask_rollout_holders(const ApiClient& client, const api::Rollout& rollout) {
  const auto answer = client.call(api::kFindRolloutHolders, {rollout.now.prefix});
  // Otherwise the agent is too old to ask, or the prefix has nothing that could be confirmed. The status has to do.
  if (!answer && answer.error().code != Errc::not_found) return {.error = answer.error()};
  const auto has_answered = [&](const std::string& name) {
    return std::ranges::binary_search(answer->members, name);
  };
  RolloutHolders holders{.has_writers = !answer || std::ranges::all_of(answer->writers, has_answered),
                         .is_agent_too_old = !answer && ApiClient::is_unknown_route(answer.error())};
  std::size_t confirmed = 0;
  for (const api::RolloutMember& member : rollout.members) {
    if (is_in_state(member, Rollout::MemberState::skipped)) continue;
    const bool is_shown_up = !is_in_state(member, Rollout::MemberState::down);
    if (answer ? has_answered(member.name) : is_shown_up) {
      ++confirmed;
    } else if (!member.departed) {
      holders.missing.push_back(member.name);
      holders.misses_member_shown_up = holders.misses_member_shown_up || is_shown_up;
    }
  }
  holders.share = share_of_holders(confirmed, holders.missing.size(), rollout.needed);
  return holders;
}

}  // namespace hearsay::cli
