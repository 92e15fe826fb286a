// Tells whether the number of a frame has been seen. It keeps the gaps instead of the numbers, so a frame on a slow
// stream may be overtaken by any number of others.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace hearsay::trust {

class ReplayWindow {
 public:
  // A frame is given up when this many later ones are missing, too.
  static constexpr std::uint32_t kGapsMax = 256;

  // False: it has been seen, or given up.
  bool take(std::uint32_t number) {
    if (number < next_) return std::erase(gaps_, number) != 0;
    if (number == UINT32_MAX) return false;
    for (std::uint32_t gap = number - std::min(number - next_, kGapsMax); gap < number; ++gap) gaps_.push_back(gap);
    if (gaps_.size() > kGapsMax) gaps_.erase(gaps_.begin(), gaps_.end() - kGapsMax);
    next_ = number + 1;
    return true;
  }
  // Above all that have been seen.
  std::uint32_t next() const { return next_; }

 private:
  std::uint32_t next_ = 0;
  std::vector<std::uint32_t> gaps_;  // in ascending order
};

}  // namespace hearsay::trust
