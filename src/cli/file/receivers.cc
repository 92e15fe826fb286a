#include "cli/file/receivers.h"

#include <algorithm>

#include "base/listed.h"
#include "cli/rollout/summary.h"

namespace hearsay::cli {
namespace {

bool is_running(const api::RolloutMember& member) { return !is_in_state(member, Rollout::MemberState::down); }

Error error_of_unapplied(const api::FileInfo& file, const TagsByMember& tags) {
  std::vector<std::string> matching;
  for (const auto& [name, own] : tags.value_or(std::map<std::string, Tags>{})) {
    if (std::ranges::includes(own, file.where)) matching.push_back(name);
  }
  const std::string cause = "the rollout is done, but no member has applied " + printable(file.name) +
                            ", which is for " + tags_text(file.where);
  if (matching.empty())
    return {Errc::not_found, cause,
            "members that come with these tags try it in turns; if the tags are wrong, "
            "put it again"};
  return {
      Errc::not_found, cause,
      "these have the tags, but were skipped, or run no sync with --stages: " + printable(base::listed(matching))};
}

}  // namespace

Delivery delivery_of_put(const api::FileInfo& file, const Receivers& receivers, const TagsByMember& tags) {
  Delivery delivery;
  bool is_applied = false;
  bool is_in_doubt = false;
  for (const api::RolloutMember& member : receivers.members) {
    const bool should_have_it = has_tags_now(tags, member.name, file.where);
    const bool has_it = member.files ? std::ranges::contains(member.files->tagged, file.name) : should_have_it;
    // It has got the tag after its turn, so its sync is about to ask for another one.
    if (should_have_it && !has_it && is_running(member)) delivery.awaited.push_back(member.name);
    is_applied = is_applied || has_it;
    is_in_doubt = is_in_doubt || (!member.files && !tags);
  }
  if (is_applied) return delivery;
  if (receivers.is_return) {
    delivery.warning = "no member whose sync is running gets " + file.name;
  } else if (is_in_doubt) {
    delivery.warning = "the syncs do not name their files, and this role may not read the members, so " +
                       file.name + " may be for none of them";
  } else {
    delivery.error = error_of_unapplied(file, tags);
  }
  return delivery;
}

Delivery delivery_of_deletion(const std::string& name, const Receivers& receivers) {
  std::vector<std::string> keepers;
  for (const api::RolloutMember& member : receivers.members) {
    if (is_running(member) && member.files && std::ranges::contains(member.files->kept, name))
      keepers.push_back(member.name);
  }
  if (keepers.empty()) return {};
  return {.error = Error{Errc::wrong_state,
                         printable(name) +
                             " is deleted, but it stays in the directories of these members, because no other file "
                             "is left for them: " +
                             printable(base::listed(keepers)),
                         "a new version never empties a directory; put another file for them, or stop the sync and "
                         "remove its directory"}};
}

}  // namespace hearsay::cli
