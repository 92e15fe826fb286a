// The files of the last good versions of rollouts. All members keep them, even when no announcement refers to them
// any more. Their signatures are not checked here, so they never decide what a name means.
#pragma once

#include <string_view>
#include <vector>

#include "services/files/view.h"

namespace hearsay::services::files {

inline constexpr std::string_view kKeepKeyPrefix = "_rollouts/_files/";
inline constexpr std::size_t kKeptMax = 4 * kFileNamesMax;

std::vector<Announced> read_kept(const Reader& read);

}  // namespace hearsay::services::files
