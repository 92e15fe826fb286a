// Passes on the writes of a member that is about to end.
//
//   host->ask(WriteKv{{"jobs/7", "done"}}, 5s).value();
//   host->ask(HandOverWrites{}, 5s).value();  // now the host may be destroyed
//
// Host::leave does this by itself. For events, see HandOverEvents.
#pragma once

#include <chrono>

#include "hearsay/time.h"

namespace hearsay {

// Ends when another member has every write of the shared configuration (kv.h) that this member has made, also in
// earlier runs. Write no more after it. It ends at once if that is known already, or if the cluster has no other
// member that could store keys. Errors: unreachable (no member has confirmed the writes; the cause names some
// keys).
struct HandOverWrites {
  struct Answer {};
  Duration timeout = std::chrono::seconds(3);
};

}  // namespace hearsay
