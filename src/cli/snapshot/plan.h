// Decides what a restore writes. It writes only what differs, so an interrupted one can be repeated.
//
// A version that has not passed its stages must not pass them by being restored:
// - If the cluster has the snapshot's last good version of a prefix, or none, the prefix gets its records back, and
//   with them its halt. They are written no later than the values.
// - Otherwise the cluster's own records stay, and the snapshot's last good values take the stages like any version.
// - If a prefix takes several writes, each but the last also halts the partial version that it leaves.
#pragma once

#include <string>
#include <vector>

#include "cli/kv/store_copy.h"

namespace hearsay::cli {

struct RestorePlan {
  std::vector<api::KvWrite> writes;
  std::vector<std::string> split_prefixes;  // of rollouts, that take several writes
  std::vector<std::string> added;
  std::vector<std::string> replaced;
  std::vector<std::string> deleted;
  std::vector<std::string> kept;          // that only the cluster has
  std::vector<std::string> signed_later;  // only their signers can change them
  std::vector<std::string> expired;
  std::vector<std::string> notes;
};

// Other keys within a rollout's prefix are always deleted, because they would make it another version.
enum class OtherKeys : std::uint8_t { keep, remove };
RestorePlan plan_restore(const StoreCopy& saved, const StoreCopy& present, OtherKeys others, std::int64_t now_ms);

}  // namespace hearsay::cli
