// Decides when an admitter has all writes of a member that is gone. Only then may it retire that member: afterwards
// nobody can verify the signatures, and a write that only limited members have would stay with them for ever.
//
// The writes need some time to arrive. A member that went away before that time was over may have the only copy,
// even if it was missed before the writer came: the two may have met behind a partition. Then the writes arrive
// only after its return.
#pragma once

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include "hearsay/time.h"
#include "wire/identity.h"

namespace hearsay::services::identity {

class LastWrites {
 public:
  // Among members that run. It also covers the time until a member's absence is noticed.
  static constexpr Duration kTimeToSpread = std::chrono::seconds(45);

  // `away`: the limited members that cannot be heard now, and are expected back.
  void begin_review(Time now, std::span<const wire::KeyId> away) {
    now_ = all_heard_at_ = now;
    gone_before_ = std::exchange(gone_since_, {});
    std::erase_if(away_, [now](const auto& member) { return now - member.second.until >= kTimeToSpread; });
    for (const wire::KeyId key : away) away_.try_emplace(key, Away{now}).first->second.until = now;
    for (const auto& [key, member] : away_) all_heard_at_ = std::min(all_heard_at_, member.since);
  }

  // Ask it in each review, for each writer that is gone.
  bool have_arrived(wire::KeyId writer) {
    const auto known = gone_before_.find(writer);
    const Time gone = known == gone_before_.end() ? now_ : known->second;
    gone_since_[writer] = gone;
    return all_heard_at_ - gone >= kTimeToSpread;
  }

 private:
  struct Away {
    Time since{};
    Time until{};
  };

  Time now_{};
  Time all_heard_at_{};               // every member has been there at this time, or since then
  std::map<wire::KeyId, Away> away_;  // also those that have just returned
  std::map<wire::KeyId, Time> gone_since_;
  std::map<wire::KeyId, Time> gone_before_;  // the same from the previous review
};

}  // namespace hearsay::services::identity
