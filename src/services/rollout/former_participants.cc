#include "services/rollout/former_participants.h"

#include <algorithm>
#include <utility>

#include "services/rollout/queue.h"

namespace hearsay::services::rollout {

void FormerParticipants::resume(std::vector<EphemeralParticipant> saved, WallTime now) {
  all_ = std::move(saved);
  // The clock may have been set back.
  for (EphemeralParticipant& former : all_)
    former.last_up = std::min<WallTime>(former.last_up, now + LastUpStep(1));
}

void FormerParticipants::on_arrival(const std::string& prefix, const std::string& name) {
  auto found = std::ranges::find_if(
      all_, [&](const EphemeralParticipant& former) { return former.prefix == prefix && former.name == name; });
  if (found == all_.end()) found = std::ranges::find(all_, prefix, &EphemeralParticipant::prefix);
  if (found != all_.end()) all_.erase(found);
}

std::vector<EphemeralParticipant> FormerParticipants::counted(WallTime now) const {
  std::vector<EphemeralParticipant> recent;
  for (const EphemeralParticipant& former : all_) {
    if (former.last_up > now - kAbsenceCounted) recent.push_back(former);
  }
  return recent;
}

}  // namespace hearsay::services::rollout
