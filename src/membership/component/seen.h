// The user events and queries that this node has seen lately (Serf's event and query buffers): a ring of slots, one
// for each Lamport time. Messages older than the ring count as seen, so that none circulates for ever.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "hearsay/ids.h"

namespace hearsay::component {

inline constexpr std::size_t kSeenSlots = 512;       // Serf's EventBuffer and QueryBuffer
inline constexpr std::size_t kSeenPerSlotMax = 256;  // different messages of one Lamport time

class Seen {
 public:
  // Whether to ignore a message of this time and identity: it has come before, or is too old. `clock`: what the
  // clock reads now.
  bool knows(LamportTime time, std::uint64_t identity, LamportTime clock) const {
    if (clock.value > kSeenSlots && time.value < clock.value - kSeenSlots) return true;
    if (slots_.empty()) return false;
    const Slot& slot = slots_[time.value % kSeenSlots];
    if (slot.time != time) return time < slot.time;
    return slot.identities.size() >= kSeenPerSlotMax || has(time, identity);
  }
  // Whether it has come, and is still in the ring.
  bool has(LamportTime time, std::uint64_t identity) const {
    const auto identities = identities_at(time);
    return std::ranges::contains(identities, identity);
  }
  std::span<const std::uint64_t> identities_at(LamportTime time) const {
    if (slots_.empty() || slots_[time.value % kSeenSlots].time != time) return {};
    return slots_[time.value % kSeenSlots].identities;
  }
  // Adds it. True if it has not come before.
  bool is_new(LamportTime time, std::uint64_t identity, LamportTime clock) {
    if (knows(time, identity, clock)) return false;
    if (slots_.empty()) slots_.resize(kSeenSlots);  // only now, because most nodes never hear any
    Slot& slot = slots_[time.value % kSeenSlots];
    if (slot.time != time) slot = {time, {}};
    slot.identities.push_back(identity);
    return true;
  }

  template <class Archive>
  void fields(Archive& archive) {
    archive(slots_);
  }

 private:
  struct Slot {
    LamportTime time;
    std::vector<std::uint64_t> identities;
    template <class Archive>
    void fields(Archive& archive) {
      archive(time, identities);
    }
  };
  std::vector<Slot> slots_;
};

}  // namespace hearsay::component
