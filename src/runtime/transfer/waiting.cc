#include "runtime/transfer/waiting.h"

#include <algorithm>

namespace hearsay::transfer {

void count_unheard(FileStatus& status, const NodeInfo& node) {
  for (const FormerMember& member : node.missed)
    status.lacking.push_back({member.name, 0, "not heard since " + node.self.name + " was restarted"});
  if (node.missed.empty() && node.is_seeking)
    status.lacking.push_back({"(seeds)", 0, "none has answered " + node.self.name + " yet"});
  std::ranges::stable_sort(status.lacking, {}, &FileStatus::Lacking::member);
  status.members = status.held + static_cast<std::uint32_t>(status.lacking.size());
}

std::optional<Error> validate_wait(const Holders& wanted, std::uint32_t members) {
  if (members == 0)
    return Error{Errc::not_found, "no member is to have it",
                 "compare its `where` with the tags in `hearsay members`"};
  if (wanted.percent || wanted.value <= members) return std::nullopt;
  return Error{Errc::timed_out,
               std::to_string(wanted.value) + " members are wanted, but only " + std::to_string(members) +
                   " can have it now",
               "see `hearsay members`"};
}

std::optional<Error> why_wait_continues(const Holders& wanted, std::uint64_t held, std::uint32_t members,
                                        Error too_few) {
  if (auto error = validate_wait(wanted, members)) return error;
  if (held >= needed(wanted, members)) return std::nullopt;
  return too_few;
}

}  // namespace hearsay::transfer
