// The time of writes: a hybrid logical clock (Kulkarni et al. 2014). It is later than every time that this node has
// seen, and close to the wall clock if possible.
//
// A machine whose clock is wrong by hours would win or lose against all other writes. So members tell each other
// their clocks. If a clock differs from most others by more than a few seconds, the node uses their time. If a
// clock is set while the node runs, the new time counts only after the next comparison.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <vector>

#include "hearsay/time.h"

namespace hearsay::services::kv {

// No honest write is later than now by more than this, so such writes are refused.
inline constexpr std::uint64_t kAheadMaxMs = 24 * 3'600'000;

class Clock {
 public:
  // Milliseconds since 1970, according to most members.
  std::uint64_t now_ms(const Now& now) const {
    const bool is_set = !ahead_.empty() && std::abs(own_ahead(now) - own_ahead_) >= kToleratedMs;
    const std::int64_t ms = steady_ms(now) + (is_set ? own_ahead_ : own_ahead(now)) + wrong_by_;
    return ms > 0 ? static_cast<std::uint64_t>(ms) : 0;
  }
  // Returns the time for a write of this node, and advances the clock.
  std::uint64_t tick(const Now& now) { return last_ = next(now); }
  // The latest acceptable time for a write of another node.
  std::uint64_t latest(const Now& now) const { return (now_ms(now) + kAheadMaxMs) << 16; }
  // The same for most other members: more than half of those with known clocks accept nothing later.
  std::uint64_t latest_of_most(const Now& now) const {
    std::vector<std::int64_t> all;
    for (const auto& [who, ahead] : ahead_) all.push_back(ahead);
    if (all.empty()) return UINT64_MAX;
    const auto middle = all.begin() + std::ssize(all) / 2;
    std::ranges::nth_element(all, middle);
    return static_cast<std::uint64_t>(std::max<std::int64_t>(steady_ms(now) + *middle, 0) +
                                      std::int64_t{kAheadMaxMs})
           << 16;
  }
  // The time of the next write.
  std::uint64_t next(const Now& now) const { return std::max(last_ + 1, now_ms(now) << 16); }
  void witness(std::uint64_t time) { last_ = std::max(last_, time); }
  // Ignores later times that were seen, because no honest node wrote them.
  void set_back(std::uint64_t time) { last_ = std::min(last_, time); }
  // Applies the present time of a member's clock.
  void compare(std::uint64_t member, std::uint64_t ms, const Now& now) {
    if (ahead_.size() >= kCompared && !ahead_.contains(member)) ahead_.erase(ahead_.begin());
    ahead_[member] = static_cast<std::int64_t>(std::min(ms, std::uint64_t{1} << 47)) - steady_ms(now);
    own_ahead_ = own_ahead(now);
    std::vector<std::int64_t> all{0};
    for (const auto& [who, ahead] : ahead_) all.push_back(ahead - own_ahead_);
    const auto middle = all.begin() + (std::ssize(all) - 1) / 2;
    std::ranges::nth_element(all, middle);
    const std::int64_t low = *middle;
    const std::int64_t high = *std::ranges::min_element(middle + (std::ssize(all) % 2 == 0 ? 1 : 0), all.end());
    // Of an even number of clocks, the median closer to ours.
    const std::int64_t most = std::abs(low) <= std::abs(high) ? low : high;
    wrong_by_ = std::abs(most) >= kToleratedMs ? most : 0;
    // A clock that shows a time before this program was written is wrong in any case. Other clocks are moved by at
    // most two days, so that invented members cannot do more.
    if (now.wall.time_since_epoch() / kMs > kWrittenMs)
      wrong_by_ = std::clamp(wrong_by_, -kMovedMaxMs, kMovedMaxMs);
  }
  bool is_compared() const { return !ahead_.empty(); }
  // The member is gone, so its clock no longer counts.
  void forget(std::uint64_t member) { ahead_.erase(member); }
  // By how much most other clocks are ahead of ours; 0: about equal.
  std::int64_t wrong_by_ms() const { return wrong_by_; }

  template <class Archive>
  void fields(Archive& archive) {
    archive(last_, own_ahead_, wrong_by_);
  }

 private:
  static constexpr std::size_t kCompared = 15;
  static constexpr std::int64_t kToleratedMs = 5000;
  static constexpr std::int64_t kMovedMaxMs = std::int64_t{48} * 3'600'000;
  static constexpr std::int64_t kWrittenMs = 1'766'000'000'000;  // December 2025
  static constexpr Duration kMs = std::chrono::milliseconds(1);
  static std::int64_t steady_ms(const Now& now) { return now.steady.time_since_epoch() / kMs; }
  static std::int64_t own_ahead(const Now& now) { return now.wall.time_since_epoch() / kMs - steady_ms(now); }
  std::uint64_t last_ = 0;
  std::int64_t wrong_by_ = 0;
  // How far wall clocks are ahead of our steady clock: ours at the last comparison, and those of members.
  std::int64_t own_ahead_ = 0;
  std::map<std::uint64_t, std::int64_t> ahead_;
};

}  // namespace hearsay::services::kv
