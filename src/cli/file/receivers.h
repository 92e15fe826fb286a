// Who has got or lost a file with --tag. A version can pass its stages by its other changes alone, so its success
// does not tell.
#pragma once

#include <string>
#include <vector>

#include "cli/rollout/follow.h"
#include "cli/rollout/tagged_files.h"

namespace hearsay::cli {

// `tags` also stand in for what a sync of release 0.4 does not report.
Delivery delivery_of_put(const api::FileInfo& file, const Receivers& receivers, const TagsByMember& tags);
Delivery delivery_of_deletion(const std::string& name, const Receivers& receivers);

}  // namespace hearsay::cli
