// The ephemeral members that took part in rollouts before this node's restart, and have not reported since. The
// table of members forgets them at once. But they may be most of the fleet, and this node may only be cut off.
#pragma once

#include <string>
#include <vector>

#include "hearsay/rollouts.h"

namespace hearsay::services::rollout {

// Times are rounded up to this, so that the saved state changes rarely.
using LastUpStep = std::chrono::duration<std::int64_t, std::ratio<600>>;

class FormerParticipants {
 public:
  void resume(std::vector<EphemeralParticipant> saved, WallTime now);
  // An ephemeral member has sent its first report. It is one of these, or takes the place of one.
  void on_arrival(const std::string& prefix, const std::string& name);
  template <class Predicate>
  void forget_if(Predicate is_gone) {
    std::erase_if(all_, is_gone);
  }
  // Without those that have been absent for too long to count.
  std::vector<EphemeralParticipant> counted(WallTime now) const;

 private:
  std::vector<EphemeralParticipant> all_;
};

}  // namespace hearsay::services::rollout
