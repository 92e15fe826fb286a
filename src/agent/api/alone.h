// The header field in which /v1/ready says why an agent is without its cluster. Such an agent may be ready and
// complete, so the body does not tell.
#pragma once

#include <string_view>

namespace hearsay::agent {

inline constexpr std::string_view kAloneField = "Hearsay-Alone";
// Otherwise: how many members from before its restart are neither back nor declared failed yet.
inline constexpr std::string_view kMissedField = "Hearsay-Missed";

}  // namespace hearsay::agent
