// Finds the members that have a valid identity, but were forgotten without a leave. Such a member may return at any
// time, with the only copy of a write. Ephemeral members have said that they do not return.
#pragma once

#include <set>
#include <string>

#include "membership/component/context.h"

namespace hearsay::services::kv {

class MissingMembers {
 public:
  // True once all are back, and have had the time to pass on their entries. It looks only every few seconds, so
  // keep asking. It warns once if members are missing. REQUIRES: the cluster has identities.
  bool are_all_back(component::Context& context);

 private:
  void review(component::Context& context);

  std::set<std::string> awaited_;  // those that were found missing, even if they are back
  Time all_back_since_ = kNever;
  Time next_review_{};
};

}  // namespace hearsay::services::kv
