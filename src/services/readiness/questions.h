// What other services ask about this node's first copy.
#pragma once

namespace hearsay::services {

// Like ReadCopyState, but also false while a node that began as a cluster of its own copies from one that it has
// joined. Its application is not kept waiting then, but no other member may rely on it.
struct HasFirstCopy {
  static constexpr bool kIsQuestion = true;
  using Answer = bool;
};

}  // namespace hearsay::services
