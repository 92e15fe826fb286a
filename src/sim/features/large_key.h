// The key that fills small stores. features/old_age writes it, and features/visits checks who lacks it.
#pragma once

namespace hearsay::sim {

inline constexpr const char* kLargeKey = "large";

}  // namespace hearsay::sim
