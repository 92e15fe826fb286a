// The owners of a ring's ranges as known to a listener that only gets the moved ranges.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include "hearsay/ring.h"

namespace hearsay {

class HeardRing {
 public:
  // Applies moved ranges. Each must have had the owners that the move names, and get others.
  void hear(const std::vector<MovedRange>& ranges) {
    for (const MovedRange& range : ranges) {
      ASSERT_LE(range.first, range.last);
      ASSERT_NE(range.from, range.to);
      split(range.first);
      if (range.last != std::numeric_limits<std::uint32_t>::max()) split(range.last + 1);
      for (auto at = owners_.find(range.first); at != owners_.end() && at->first <= range.last; ++at) {
        ASSERT_EQ(at->second, range.from) << "at " << at->first;
        at->second = range.to;
      }
    }
  }
  // Merges neighbouring ranges with the same owners.
  std::map<std::uint32_t, std::vector<std::string>> owners() const {
    auto joined = owners_;
    std::erase_if(joined, [&](const auto& entry) {
      const auto here = owners_.find(entry.first);
      return here != owners_.begin() && std::prev(here)->second == entry.second;
    });
    return joined;
  }

 private:
  void split(std::uint32_t at) { owners_.emplace(at, std::prev(owners_.upper_bound(at))->second); }
  std::map<std::uint32_t, std::vector<std::string>> owners_{{0, {}}};  // by the first hash
};

// The same, taken from the whole ring at once.
inline std::map<std::uint32_t, std::vector<std::string>> owners_of(const RingMap& map) {
  HeardRing heard;
  heard.hear(moved({}, map));
  return heard.owners();
}

}  // namespace hearsay
