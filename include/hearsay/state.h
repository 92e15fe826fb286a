// Values that nodes publish: each node has its own keys, which only it writes, and all nodes can read them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/holders.h"
#include "hearsay/member.h"
#include "hearsay/result.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

inline constexpr std::size_t kStateKeyBytesMax = 128;
inline constexpr std::size_t kStateValueBytesMax = std::size_t{256} << 10;
// What an entry adds to the size of a node's values, in addition to its key and value.
inline constexpr std::size_t kStateEntryBytes = 16;
// Limit for the first generation at a start, so that enough higher ones remain.
inline constexpr std::uint32_t kFirstGenerationMax = 0xf000'0000u;

// Keys with a common meaning. All other keys are free for applications.
namespace state_keys {
inline constexpr std::string_view kDc = "dc", kRack = "rack", kZone = "zone", kLoad = "load", kTokens = "tokens",
                                  kSchema = "schema", kHealth = "health", kSeverity = "severity",
                                  kServices = "services", kRelease = "release", kStatus = "status",
                                  kAddresses = "addresses", kKvRefused = "kv_refused";
}  // namespace state_keys

// One change of this node's own values.
struct StateWrite {
  // 1 .. 128 bytes of UTF-8 without spaces, control characters and '='.
  std::string key;
  // At most 256 KiB of any bytes. None: the key is deleted.
  std::optional<std::string> value{};
  // The key is deleted after this time without another write; 0: never. 1 ms .. 49 days.
  Duration ttl{};
  // Write only if the key has this version; 0: only if there is no such key.
  std::optional<std::uint64_t> if_version{};
};

// One published value.
struct StateItem {
  std::string key;
  std::string value;
  std::uint64_t version = 0;  // rises with every write of its owner, counted over all keys
  Duration ttl{};             // remaining time to live, unless it is written again; 0: unlimited
  Duration age{};             // how long this node has known it, which is at most its real age
};

// The published values of one member, as known to this node.
struct NodeState {
  std::string member;
  std::uint32_t generation = 0;  // rises at each start of its owner
  std::uint64_t version = 0;     // of its latest change
  std::vector<StateItem> items;  // by key
  std::uint32_t life = 0;        // random: distinguishes runs that began with the same generation
};

// Limit for simultaneous watches of one node.
inline constexpr std::size_t kStateWatchesMax = 8;
inline constexpr Duration kStateWatchMax = std::chrono::minutes(10);

// ---- commands and notices (service.h) ----

// Sets or deletes this node's own values, if required only at certain versions. All or none. Other nodes are told.
// The answer has this node's values after the write. Errors: invalid_argument (a key or a time to live), too_large
// (a key, a value, or all together), not_found (deletion of a missing key), wrong_state (the version is not the
// expected one).
struct WriteState {
  using Answer = NodeState;
  OneOrMore<StateWrite> writes;
  bool brief = false;  // the answer has no items, so its cost does not grow with their number
  // The values may exceed StateConfig::node_bytes_max. For updates that must never be lost, such as that a service
  // is down.
  bool urgent = false;
};

// Which members have a version of our values.
struct StateHolders {
  std::uint64_t version = 0;
  std::uint32_t needed = 0;
  std::uint32_t held = 0;            // members known to have it, this node included
  std::uint32_t members = 0;         // members that could have it: all that are up, except `others`
  std::uint32_t others = 0;          // up, but without hearsay, so they never have it
  std::vector<std::string> missing;  // may not have it, by name; at most kMissingToldMax
  bool more = false;                 // there are more missing ones
  Duration took{};
  // The cost, in messages, and in bytes before compression, encryption and headers: questions, which all members
  // gossip, and answers to this node. Simultaneous watches share both.
  std::uint64_t questions = 0;
  std::uint64_t question_bytes = 0;
  std::uint64_t answers = 0;
  std::uint64_t answer_bytes = 0;
};
inline constexpr std::size_t kMissingToldMax = 64;

// Waits until enough members have this version of our values, or a later one. This node counts, too. Only hearsay
// nodes can have it; known Serf agents are counted separately. Errors; then nothing is watched: invalid_argument
// (the holders, the timeout), not_found (there is no such version yet), wrong_state (too many watches are running).
// timed_out: fewer members have it, or did not answer in time; before the error comes a part with the holders.
// wrong_state: the watch was withdrawn.
struct WatchState {
  using Answer = StateHolders;
  using Part = StateHolders;
  std::uint64_t version = 0;  // 0: the latest
  Holders wanted{};
  Duration timeout = std::chrono::seconds(10);  // 1 ms .. kStateWatchMax
};

// The published values of a member; none: no such member has published any.
struct ReadState {
  static constexpr bool kIsQuestion = true;
  using Answer = std::optional<NodeState>;
  std::string member;
  std::vector<std::string> keys{};  // only these; none: all
};
// Of all members with published values, by name.
struct ReadStates {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<NodeState>;
  std::vector<std::string> keys{};  // only these; none: all
};

// A member and its published values at the same moment.
struct MemberView : Member {
  // Has version 0 if nothing was published. After a restart, these are the old values until the new ones arrive,
  // some tenths of a second later.
  NodeState keys;
  // The value of one key; none: there is no such key.
  std::optional<std::string> state(std::string_view key) const;
};
// None: no member with this name is known.
struct ReadMember {
  static constexpr bool kIsQuestion = true;
  using Answer = std::optional<MemberView>;
  std::string member;
};

// Published values of a member changed, or of this node. Changes within a tenth of a second are reported together.
// Read the values with ReadState.
struct StateChanged {
  static constexpr std::string_view kKind = "state";
  void fields(Fields& to) const;
  std::string line() const;
  std::string member;
  std::uint32_t generation = 0;
  std::uint64_t version = 0;
  std::vector<std::string> keys;  // in order; at most 64
  bool more = false;              // there are more changed keys
};

// Figures about published values (NodeInfo::of).
struct StateFigures {
  static constexpr std::string_view kKind = "state";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint32_t generation = 0;  // of our own values
  std::uint64_t version = 0;     // of our own values; 0: nothing was ever published
  std::uint32_t members = 0;     // members with known values, this node included
  std::uint64_t bytes = 0;       // size of all known values
  std::uint32_t watches = 0;     // WatchState commands that have not ended
};

// Whether a key may have this name.
bool is_state_key(std::string_view key);
// What is wrong with one write by itself: its key, value or time to live.
std::optional<Error> fault_of(const StateWrite& write);

}  // namespace hearsay
