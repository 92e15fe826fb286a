// Durations as messages carry them.
#pragma once

#include <algorithm>
#include <cstdint>

#include "hearsay/time.h"

namespace hearsay::wire {

// One that does not fit becomes the nearest that does.
inline std::uint32_t whole_ms(Duration duration) {
  return static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(duration / std::chrono::milliseconds(1), 0, UINT32_MAX));
}

}  // namespace hearsay::wire
