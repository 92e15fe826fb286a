// How many members a version has reached after each stage.
#pragma once

#include <string_view>
#include <vector>

#include "hearsay/holders.h"
#include "hearsay/result.h"

namespace hearsay::services::rollout {

// Reads "1,10%,50%". Errors: invalid_argument.
Result<std::vector<Holders>> parse_stages(std::string_view text);
// Equal for two ways to write the same. REQUIRES: parse_stages accepts it.
std::string normal_stages(std::string_view text);
// Rising numbers, of which the last is `members`. Stages that cannot be read count as "1".
std::vector<std::size_t> stage_ends(std::string_view text, std::size_t members);

}  // namespace hearsay::services::rollout
