#include "cli/rollout/tagged_files.h"

#include <algorithm>
#include <set>

#include "cli/client/waiting.h"
#include "cli/rollout/summary.h"
#include "hearsay/files.h"

namespace hearsay::cli {

TagsByMember ask_for_tags(const ApiClient& client) {
  if (!may_read_members(client)) return std::nullopt;
  const auto running = client.call(api::kListMembers, {.status = {"alive", "suspect"}});
  if (!running) return std::nullopt;
  std::map<std::string, Tags> tags;
  for (const api::Member& member : running->members) tags[member.name] = member.tags;
  return tags;
}

bool has_tags_now(const TagsByMember& tags, const std::string& member, const Tags& wanted) {
  return tags && tags->contains(member) && std::ranges::includes(tags->at(member), wanted);
}

std::vector<std::string> members_lacking_tagged_files(const ApiClient& client, const api::Rollout& rollout) {
  if (!rollout.now.prefix.starts_with(kFileKeyPrefix)) return {};
  const TagsByMember tags = ask_for_tags(client);
  if (!tags) return {};
  const auto listed =
      client.call(api::kListFiles, {.prefix = rollout.now.prefix.substr(kFileKeyPrefix.size()), .count = false});
  if (!listed) return {};
  const std::set<std::string> running(std::from_range, members_with_good(rollout));
  std::vector<std::string> names;
  for (const api::RolloutMember& member : rollout.members) {
    if (!member.files || !running.contains(member.name)) continue;
    const auto is_lacking = [&](const auto& file) {
      return !file.where.empty() && has_tags_now(tags, member.name, file.where) &&
             !std::ranges::contains(member.files->tagged, file.name);
    };
    if (std::ranges::any_of(listed->files, is_lacking)) names.push_back(member.name);
  }
  return names;
}

}  // namespace hearsay::cli
