#include "cli/rollout/holders.h"

#include <algorithm>

#include "cli/rollout/summary.h"
#include "services/rollout/records.h"

namespace hearsay::cli {
namespace {

RolloutHolders::Share share_of_holders(std::size_t confirmed, std::size_t missing, std::size_t needed) {
  using Share = RolloutHolders::Share;
  if (missing == 0 || confirmed > needed) return Share::most;
  if (confirmed < needed) return Share::too_few;
  return missing < needed ? Share::most : Share::half;
}

}  // namespace

RolloutHolders ask_rollout_holders(const ApiClient& client, const api::Rollout& rollout) {
  const auto answer = client.call(api::kFindRolloutHolders, {rollout.now.prefix});
  const auto has_answered = [&](const std::string& name) {
    return answer && std::ranges::binary_search(answer->members, name);
  };
  RolloutHolders holders{.were_asked = answer || answer.error().code != Errc::not_found};
  holders.has_writer = !holders.were_asked || (answer && has_answered(answer->writer));
  std::size_t confirmed = 0;
  for (const api::RolloutMember& member : rollout.members) {
    if (is_in_state(member, Rollout::MemberState::skipped)) continue;
    const bool is_shown_up = !is_in_state(member, Rollout::MemberState::down);
    if (holders.were_asked ? has_answered(member.name) : is_shown_up) {
      ++confirmed;
    } else if (!member.note.starts_with(services::rollout::kDepartedNote)) {
      holders.missing.push_back(member.name);
      holders.misses_member_shown_up = holders.misses_member_shown_up || is_shown_up;
    }
  }
  holders.share = share_of_holders(confirmed, holders.missing.size(), rollout.needed);
  return holders;
}

}  // namespace hearsay::cli
