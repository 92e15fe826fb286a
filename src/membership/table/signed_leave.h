// The signed leave or prune of a member. serf/signed_leaves keeps these, and all that tell of a leave send it
// along.
#pragma once

#include <map>
#include <string>

#include "hearsay/bytes.h"
#include "hearsay/ids.h"

namespace hearsay::table {

struct SignedLeave {
  bool prunes = false;
  LamportTime time;
  Bytes proof;
  Bytes encoded;  // all of it, as a leave intent
};
using SignedLeaves = std::map<std::string, SignedLeave, std::less<>>;

}  // namespace hearsay::table
