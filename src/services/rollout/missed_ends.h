// A member's leave or shutdown is gossip, so a node can miss it, for example because it has only just started. It
// would then halt the rollout for a crash, or wait for that member for ever. So it asks others how members have
// ended before it goes by their silence. Whoever has asked can answer in turn, so the knowledge outlasts its
// witnesses.
#pragma once

#include <map>
#include <string>

#include "services/rollout/judge.h"
#include "services/service.h"

namespace hearsay::services::rollout {

// What this node makes of a member's silence. If that changes, earlier answers about the member are outdated.
struct Silence {
  Presence presence = Presence::down;
  bool would_halt = false;
  auto operator<=>(const Silence&) const = default;
};
using SilentMembers = std::map<std::string, Silence>;

// The members whose silence holds up or halts a rollout, or soon may, and of which this node knows no orderly end.
SilentMembers silent_members(const component::Context& context, const Facts& facts, const Verdicts& verdicts);

class MissedEnds {
 public:
  // Asks a few members about these, if one of them is new or has changed, or after a pause that grows.
  void maybe_ask(component::Context& context, const Facts& facts, SilentMembers silent);

 private:
  std::vector<MemberId> pick_witnesses(const component::Context& context, const Facts& facts) const;

  SilentMembers silent_;
  std::map<MemberId, Time> asked_at_;
  Duration pause_{};
  Time due_{};
};

}  // namespace hearsay::services::rollout
