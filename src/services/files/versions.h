// The earlier versions of a file. They are read from the history of the key that announces it, so they survive a
// restart, and it does not matter which release has put them.
#pragma once

#include <string>
#include <vector>

#include "services/files/view.h"

namespace hearsay::services::files {

// The announcements of this name since it was last deleted, the present one first.
std::vector<Announced> read_versions(const Reader& read, const std::string& name);
// Fills in Announced::earlier. `known` is the last result, so that only the history of changed files is read.
void add_earlier(const Reader& read, std::vector<Announced>& files, const std::vector<Announced>& known);

// Errors: not_found.
Result<std::vector<FileVersion>> history_of(const Reader& read, const View& view, const std::string& name,
                                            const OwnProgress& own);
// The newest earlier version that differs from the present one, and that a member has. Errors: not_found.
Result<Record> rollback_target(const Reader& read, const View& view, const std::string& name,
                               const OwnProgress& own);

}  // namespace hearsay::services::files
