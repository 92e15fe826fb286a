// Passes on the writes of a member that is about to end.
//
//   host->ask(WriteKv{{"jobs/7", "done"}}, 5s).value();
//   host->ask(HandOverWrites{}, 5s).value();  // throws if no other member has it
//
// Host::leave and the host's destructor do this by themselves; the destructor only logs a failure. They pass on
// events (HandOverEvents) and what rollouts need (HandOverRollouts), too, and log if that fails.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "hearsay/time.h"

namespace hearsay {

// Ends when another member has every write of the shared configuration (kv.h) that this member has made, also in
// earlier runs, or has taken over from members that ended. Write no more after it. It ends at once if there are
// none, or if the cluster has no other member that could store keys. Errors: unreachable (no member has confirmed
// the writes; the cause names some keys).
struct HandOverWrites {
  struct Answer {
    // Not 0 if the whole cluster ends with this member, which keeps nothing on a disk: the number of its keys.
    std::uint64_t keys_ending_here = 0;
  };
  Duration timeout = std::chrono::seconds(3);
};

// Tells other members that this one is about to end in order, and which others it knows to have done so. Otherwise
// a rollout (rollouts.h) may take their silence for a crash. The last member writes that into the rollout's
// records, so give this command before HandOverWrites. The node must leave or stop afterwards. It ends at once if
// the cluster has no rollouts. Errors: unreachable (this member leaves an unfinished rollout, but no member that
// keeps running has confirmed that).
struct HandOverRollouts {
  struct Answer {};
  bool is_leaving = false;  // false: it shuts down
  Duration timeout = std::chrono::seconds(2);
};

// The IDs of the last changes of identities that were made on this member since its start. WatchIdentityChange
// (identity.h) tells whether another member has them.
struct ListOwnIdentityChanges {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<std::string>;
};

}  // namespace hearsay
