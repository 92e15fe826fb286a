// The earlier versions of a file. They are read from the history of the key that announces it, so they survive a
// restart, and it does not matter which release has put them.
#pragma once

#include <string>
#include <vector>

#include "services/files/view.h"

namespace hearsay::services::files {

// The announcements of this name since it was last deleted, the present one first.
std::vector<Announced> read_versions(const Reader& read, const std::string& name);
// Fills in Announced::earlier. Versions that have passed a rollout come before all others. `known` is the last
// result, so that only the history of changed files is read.
void add_earlier(const Reader& read, std::vector<Announced>& files, const std::vector<Announced>& known);

// Errors: not_found.
Result<std::vector<FileVersion>> history_of(const Reader& read, const View& view, const std::string& name,
                                            const OwnProgress& own);
// The announcement to write again: of the newest earlier version that differs from the present one, and that a
// member has. Under a rollout, only versions that have passed it count. `to` names any version instead, by the
// beginning of its SHA-256. Errors: invalid_argument, not_found.
Result<Record> rollback_target(const Reader& read, const View& view, const std::string& name,
                               const OwnProgress& own, const std::optional<std::string>& to = {});

}  // namespace hearsay::services::files
