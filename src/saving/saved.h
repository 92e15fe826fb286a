// What a node keeps across restarts: its incarnation, its Lamport clocks, the peers that it knew, and the tags and
// keys that were changed at run time. saving/keeper decides when it is saved.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "hearsay/bytes.h"
#include "hearsay/events.h"
#include "hearsay/ids.h"
#include "hearsay/member.h"
#include "hearsay/rollouts.h"

namespace hearsay::saving {

struct SavedPeer {
  std::string name;
  std::string address;                   // "10.0.0.1:7946"
  std::string zone{};                    // empty: none, or written by an earlier version
  Bytes meta{};                          // only of members of other zones
  std::optional<WallTime> down_since{};  // it had failed, or was still missing since an earlier restart
  bool is_ephemeral = false;             // it may help to rejoin, but is not waited for
  bool operator==(const SavedPeer&) const = default;
};

// Tags that were changed at run time, and the configured ones of that time. Ignored once the configuration changes.
struct SavedTags {
  Tags tags;
  Tags configured;
  bool operator==(const SavedTags&) const = default;
};

// What the application has got (saving/handled).
struct SavedEvents {
  LamportTime since{};                   // it is to get no earlier events
  bool is_new = true;                    // the node has not joined yet
  std::vector<EventId> handled{};        // all since that time, sorted
  std::vector<UserEvent> waiting{};      // it is still to get these
  std::vector<std::uint64_t> queries{};  // hashes of the latest ones, the oldest first
  // SavedState::event_time when this was saved. If they differ, another agent has handled events meanwhile.
  LamportTime event_time{};
  bool operator==(const SavedEvents&) const = default;
};
inline constexpr std::size_t kSavedHandledMax = 4096;
inline constexpr std::size_t kSavedWaitingMax = 1024;
inline constexpr std::size_t kSavedWaitingBytesMax = std::size_t{512} << 10;
inline constexpr std::size_t kSavedQueriesMax = 256;

struct SavedState {
  std::string name;
  Incarnation incarnation{1};
  LamportTime lamport{1};
  std::uint32_t generation = 0;  // the last one used; 0: none
  bool left = false;             // it left on purpose, so it does not rejoin by itself
  std::vector<SavedPeer> peers;
  std::optional<SavedTags> tags{};
  LamportTime event_time{1};
  LamportTime query_time{1};
  std::optional<SavedEvents> events{};  // none: written by an earlier version
  bool is_incomplete = false;  // no run has finished its first copy of the cluster's data (hearsay/readiness.h)
  bool overflows = false;      // it lacked keys for which there was no room (ReadKvOverflow)
  std::vector<RolloutParticipant> participants{};  // of rollouts
  bool operator==(const SavedState&) const = default;
};

// Keys that were changed at run time, and the configured ones of that time. Ignored once the configuration changes.
struct SavedKeys {
  std::vector<Bytes> keys;  // the first one encrypts
  std::vector<Bytes> configured;
  std::vector<std::string> removed{};  // fingerprints of keys that this node had before, the latest last
  bool operator==(const SavedKeys&) const = default;
};

inline constexpr std::size_t kRemovedKeysMax = 64;
// What to save when a node's keys change to these.
SavedKeys with_keys(const std::optional<SavedKeys>& before, const std::vector<Bytes>& configured,
                    const std::vector<Bytes>& keys);
// Whether this node had the key, and has removed it.
bool was_removed(const SavedKeys& saved, ByteView key);
// The keys that a node starts with. A configured key that was removed from the cluster does not replace newer ones.
// REQUIRES: some key is configured.
std::vector<Bytes> keys_at_start(const SavedKeys& saved, const std::vector<Bytes>& configured);

inline constexpr std::size_t kSavedPeersMax = 256;
// Members of other zones come on top, because nobody else may know them after a restart during a cut.
inline constexpr std::size_t kSavedFarPeersMax = 2048;
// With the longest names and prefixes, these take a third of the largest state file that releases read.
inline constexpr std::size_t kSavedParticipantsMax = 2048;

}  // namespace hearsay::saving
