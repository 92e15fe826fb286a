// Which members should have the files with --tag of a rollout, by their present tags.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/api_client.h"
#include "hearsay/member.h"

namespace hearsay::cli {

// The present tags of the members that are up, by name. None: the role may not read them.
using TagsByMember = std::optional<std::map<std::string, Tags>>;
TagsByMember ask_for_tags(const ApiClient& client);
bool has_tags_now(const TagsByMember& tags, const std::string& member, const Tags& wanted);

// They report the last good version, but have got the tag of one of its files after their turn. So their syncs are
// about to ask for another one. Empty also if the role may not read the members or the files.
// REQUIRES: the last good version is the present one.
std::vector<std::string> members_lacking_tagged_files(const ApiClient& client, const api::Rollout& rollout);

}  // namespace hearsay::cli
