// Shared by services that compare their data with random members (state, kv), and that tell the application what
// has changed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "hearsay/time.h"

namespace hearsay::services {

// The pauses between comparisons. If nothing changes, the first ones have the normal interval. Then each pause is
// twice as long as the previous one, up to 16 intervals.
class ComparePauses {
 public:
  // Call after a comparison. `hash`: of all present data.
  Duration next(Duration interval, std::uint64_t hash) {
    quiet_ = hash == seen_ ? std::min(quiet_ + 1, kSteady + kDoubled) : 0;
    seen_ = hash;
    return interval * (1 << (std::max(quiet_, kSteady) - kSteady));
  }
  void start_again() { quiet_ = 0; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(quiet_, seen_);
  }

 private:
  static constexpr unsigned kSteady = 5;
  static constexpr unsigned kDoubled = 4;
  unsigned quiet_ = 0;      // comparisons since the last change
  std::uint64_t seen_ = 0;  // the hash at the last comparison
};

// While rumors are on their way, a comparison is left out, but at most this many times in a row.
inline constexpr unsigned kPassedOverMax = 3;

// Changes within this time are reported together.
inline constexpr Duration kNoticePause = std::chrono::milliseconds(100);
// At most this many keys are named in one notice.
inline constexpr std::size_t kChangedKeysMax = 64;

// Changed keys that the application has not yet been told.
class ChangedKeys {
 public:
  // False: there are already too many to name this one.
  bool add(const std::string& key) {
    if (keys_.size() >= kChangedKeysMax && !keys_.contains(key)) return false;
    keys_.insert(key);
    return true;
  }
  std::vector<std::string> take() {
    std::vector<std::string> all(keys_.begin(), keys_.end());
    keys_.clear();
    return all;
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(keys_);
  }

 private:
  std::set<std::string> keys_;
};

}  // namespace hearsay::services
