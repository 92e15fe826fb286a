// What a version of files means for a member with certain tags. `next` and `good` are the announcements of that
// version and of the last good one, by name.
#pragma once

#include <string>
#include <vector>

#include "cli/sync/wanted_files.h"
#include "hearsay/member.h"

namespace hearsay::cli {

// Whether it changes nothing on this member. Losing a file is a change that may break it, but it keeps its files if
// none would be left.
bool is_for_others(const Files& next, const Files& good, const Tags& tags);

// See StepRollout::groups and all_groups: one for each file that only some members get or lose. A late member may
// come from any version, so all files count if `next` is the good one. `untried`: see RolloutTask::untried_groups.
struct GroupNames {
  std::vector<std::string> own{};
  std::vector<std::string> all{};
};
GroupNames groups_of_changes(const Files& next, const Files& good, const Tags& tags,
                             const std::vector<std::string>& untried = {});

// The files of the last good version that these groups get, with their tags.
std::map<std::string, Tags> untried_files(const Files& good, const std::vector<std::string>& untried);

}  // namespace hearsay::cli
