// After all faults have ended and a stated time has passed (sim/swarm/swarm: quiet_time), every running node must
// show exactly the running ones as alive, each with the incarnation, the tags and the state that it claims itself.
// It must also know the same recent events and hold the same shared configuration as the others.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "hearsay/events.h"
#include "hearsay/kv.h"
#include "hearsay/member.h"
#include "hearsay/state.h"
#include "sim/driver/network.h"

namespace hearsay::sim {

struct View {
  Place observer = 0;
  std::vector<Member> members;
  // verdict = majority: if the running nodes are not more than half, no member can be declared failed.
  bool majority = false;
};

// The first thing in this view that is wrong; empty: nothing is. `claims`: what each running node says about
// itself, by place; none if it does not run. `place_of` returns the place of a name; none if no node has it.
std::string disagreement_of(const View& view, const std::vector<std::optional<Member>>& claims,
                            const std::function<std::optional<Place>(std::string_view)>& place_of);

// How the observer's knowledge of a state differs from what its owner says; empty: not at all, but for times to
// live.
std::string disagreement_of(Place observer, const std::optional<NodeState>& known,
                            const std::optional<NodeState>& own);

// The first recent event that only one of the two knows; empty: there is none.
std::string disagreement_of(Place observer, const std::vector<UserEvent>& known, Place other,
                            const std::vector<UserEvent>& others);

// The first key of the shared configuration in which the two differ; empty: there is none.
std::string disagreement_of(Place observer, const std::vector<KvEntry>& held, Place other,
                            const std::vector<KvEntry>& others);

}  // namespace hearsay::sim
