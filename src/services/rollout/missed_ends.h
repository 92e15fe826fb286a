// A member's leave or shutdown is gossip, so a node can miss it, for example because it has only just started. It
// would then halt the rollout for a crash, or wait for that member for ever. So it asks others how members have
// ended before it goes by their silence. Whoever has asked can answer in turn, so the knowledge outlasts its
// witnesses.
#pragma once

#include <map>
#include <set>
#include <string>

#include "services/rollout/judge.h"
#include "services/service.h"

namespace hearsay::services::rollout {

// The members whose silence holds up or halts a rollout, or soon may, and of which this node knows no orderly end.
std::set<std::string> silent_members(const component::Context& context, const Facts& facts,
                                     const Verdicts& verdicts);

class MissedEnds {
 public:
  // Asks a few members about these, if there is a new one among them, or after a pause that grows.
  void maybe_ask(component::Context& context, const Facts& facts, std::set<std::string> silent);

 private:
  std::vector<MemberId> pick_witnesses(const component::Context& context, const Facts& facts) const;

  std::set<std::string> silent_;
  std::map<MemberId, Time> asked_at_;
  Duration pause_{};
  Time due_{};
};

}  // namespace hearsay::services::rollout
