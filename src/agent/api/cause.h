// The first sentence of `hearsay why`: a member's state, and the reason for it. Somebody who is woken at night
// reads that first, and the details below only if necessary.
#pragma once

#include <string>
#include <vector>

#include "hearsay/node.h"

namespace hearsay::agent {

// `row`: null if the member was forgotten. `history`: the changes of all members, oldest first.
std::string cause_of(const Member* row, const std::vector<Notice>& history, const Explanation& told, Now now);

// "this agent may be cut off itself: ..."
std::string cut_off_text(const CutOff& cut_off, Now now);

}  // namespace hearsay::agent
