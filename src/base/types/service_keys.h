// The published values that stand for an instance of a service begin with these.
#pragma once

#include <string_view>

namespace hearsay::base {

inline constexpr std::string_view kFactsPrefix = "service:";
inline constexpr std::string_view kHealthPrefix = "health:";

}  // namespace hearsay::base
