// Configuration for a whole cluster: keys and values that every member stores completely. Anybody may write, even
// while parts of the cluster cannot reach each other. Within seconds all members have the latest write of each key.
//
//   host->ask(WriteKv{{"app/limit", "250"}}, [](Result<KvVersion> written) { ... });
//   host->ask(WatchKv{"app/"}, {}, [](const KvUpdates& news) { ... });
//   auto limit = host->read(ReadKv{"app/limit"});
//
// This is neither a database nor a lock. If two writers change a key at the same time, the later write wins, and
// the other writer is not told. For locks, unique names, or one order of writes for all, use etcd or a similar
// system.
#pragma once

#include <compare>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/holders.h"
#include "hearsay/queries.h"
#include "hearsay/result.h"
#include "hearsay/service.h"
#include "hearsay/time.h"

namespace hearsay {

inline constexpr std::size_t kKvKeyBytesMax = 512;
inline constexpr std::size_t kKvValueBytesMax = std::size_t{1} << 20;
// Limits for one WriteKv: changes, and the bytes of their keys and values together.
inline constexpr std::size_t kKvChangesMax = 1024;
inline constexpr std::size_t kKvWriteBytesMax = std::size_t{2} << 20;
// The longest time to live of an entry.
inline constexpr Duration kKvTtlMax = std::chrono::hours(24 * 3653);
// What an entry adds to the size of the store, in addition to its key and value.
inline constexpr std::size_t kKvEntryBytes = 64;

// Identifies a write. Of two writes the greater version is the later one, and wins.
struct KvVersion {
  // Hybrid logical clock (Kulkarni et al. 2014): milliseconds since 1970 times 65536, and a counter. It is later
  // than everything that its writer had seen, even if clocks differ.
  std::uint64_t time = 0;
  std::string writer;      // the member that was asked to write
  std::uint32_t life = 0;  // of the writer's store; may change whenever the writer starts again
  auto operator<=>(const KvVersion&) const = default;
  WallTime written() const { return WallTime(std::chrono::milliseconds(time >> 16)); }
};
// "1766208941123.0@n7"
std::string to_string(const KvVersion& version);

struct KvEntry {
  std::string key;
  std::string value;  // any bytes
  KvVersion version;
  std::optional<WallTime> ends{};  // then it is deleted, unless it is written again
  // How many other values this key has, which were written without knowledge of this one (KvConfig::siblings). This
  // one is the latest.
  std::uint32_t siblings = 0;
  // When the key appeared and when it last changed, in the order in which this node saw the changes (KvPage).
  std::uint64_t created = 0;
  std::uint64_t changed = 0;
};

// One change of a write.
struct KvChange {
  // 1 .. 512 bytes of UTF-8 without control characters. '/' separates names, so that a prefix selects many keys.
  std::string key;
  std::optional<std::string> value{};  // at most 1 MiB; none: the key is deleted
  Duration ttl{};                      // time to live, unless it is written again; 0: unlimited. 1 s .. 10 years
  // Write only if this node has this version (to_string); "": only if it has no such key. This guards against
  // mistakes, but is no lock, because others may write at the same time. If the key keeps siblings, it refers to
  // the latest value, and without `replaces` only that one is replaced.
  std::optional<std::string> if_version{};
  // For a key that keeps siblings: the versions that this value replaces (to_string), which are those that its
  // writer has read. Others stay beside it. None: all that this node has.
  std::optional<std::vector<std::string>> replaces{};
};

// Writes keys: all or none, and other members also see all changes or none. Ends when the write is on this node's
// disk, if it has one (KvConfig::keep); then the others are told. Errors: invalid_argument (a key, a time to live,
// no changes, or one key twice), too_large (a key, a value, all together, or the store), not_found (deletion of a
// missing key), wrong_state (the version is not the expected one; too many writes are waiting; most members would
// refuse the write, because its time is more than a day ahead), outdated (this signed value, or a later one, is
// there already), io (the disk).
struct WriteKv {
  using Answer = KvVersion;  // of all its changes
  OneOrMore<KvChange> changes;
};

// The entry as this node has it.
struct ReadKv {
  static constexpr bool kIsQuestion = true;
  using Answer = std::optional<KvEntry>;
  std::string key;
};
// All entries whose keys begin with a prefix, ordered by bytes, after the key `after`. The list ends after `most`
// entries, or with the entry that brings it above 4 MiB. For the rest, ask again with the last key.
struct ListKv {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<KvEntry>;
  std::string prefix{};
  std::string after{};
  std::uint32_t most = 1000;
  bool values = true;  // false: values are empty
  // Includes keys with a signed deletion. Only ReadKvSiblings has the text that was written.
  bool raw = false;
};

// The same for callers that must know whether anything in a range has changed, deletions included. It looks at
// `most` keys, present or deleted, so its time is bounded.
//
// Each change gets a higher number than all that this node has seen before, even if it was written earlier. The
// number is the time of the write (milliseconds since 1970 times 1024), unless the write arrives late. Writing
// the same value again is no change.
struct KvPage {
  std::vector<KvEntry> entries;
  std::optional<std::string> after{};  // set if there is more: ask again with this
  std::uint64_t changed = 0;           // the latest change of these keys; 0: none is remembered
  std::uint64_t latest = 0;            // the latest change of any key
};
struct ReadKvPage {
  static constexpr bool kIsQuestion = true;
  using Answer = KvPage;
  std::string prefix{};
  std::string after{};
  std::optional<std::string> until{};  // the last key that is wanted
  std::uint32_t most = 1000;
  bool values = true;
};

// All values of a key, the latest first. More than one only with KvConfig::siblings.
struct ReadKvSiblings {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<KvEntry>;
  std::string key;
  bool raw = false;  // unchanged: with signatures (kv_signed.h), and with signed deletions as values
};
// Limit for the values of one key. A write that would exceed it is refused.
inline constexpr std::size_t kKvSiblingsMax = 64;

// A change of a key.
struct KvUpdate {
  std::string key;
  std::optional<std::string> value;  // none: it was deleted
  KvVersion version;
  std::uint32_t siblings = 0;       // as in KvEntry
  std::optional<WallTime> ended{};  // of a former value: when its time to live was over
  std::uint32_t skipped = 0;        // in a watch: earlier changes of this key that a slow reader has missed
  bool is_proven = false;           // with identities: this node has verified the signature of version.writer
};
// The history of a key, the latest value first, including the present one. It has values, deletions, and writes
// that were already outdated when they arrived, as far as this node has seen them, and KvConfig::history_bytes_max
// has room. At most kKvHistoryMax per key. With KvConfig::keep it survives restarts.
struct ReadKvHistory {
  static constexpr bool kIsQuestion = true;
  using Answer = std::vector<KvUpdate>;
  std::string key;
};
// While this many runs of members have values in the store, further ones can only delete.
inline constexpr std::size_t kKvWritersMax = 65536;
inline constexpr std::size_t kKvHistoryMax = 32;
// The same for all keys with a prefix that were written or deleted since a given time, ordered by bytes, after the
// key `after`. If a write arrives late, for example after a partition, the time of the write counts. So look
// further back.
//
//   host->read(ListKvHistory{WallTime(std::chrono::system_clock::now().time_since_epoch() - 24h)});
struct KvPasts {
  struct Past {
    std::string key;
    std::vector<KvUpdate> values;  // the last one may be older: the value before the changes
  };
  std::vector<Past> keys;
  // Set if there may be more; then ask again with this as `after`.
  std::optional<std::string> after{};
};
struct ListKvHistory {
  static constexpr bool kIsQuestion = true;
  using Answer = KvPasts;
  WallTime since{};
  std::string prefix{};
  std::string after{};
};
struct KvUpdates {
  std::vector<KvUpdate> updates;  // the changes of one write come together
  bool present = false;           // entries that existed when the watch began; the last such part may be empty
  bool last = false;              // the last of these parts
  // Merges the next part while this one waits for a slow reader. Keeps the latest change of each key. False:
  // existing entries are not merged with changes.
  bool merge(const KvUpdates& next);
};
// Reports every change until it is withdrawn. The latest value of each key always arrives; slow readers may get
// only that one. Errors: wrong_state (kKvWatchesMax are running). A node that has just started without a disk has
// no entries for a moment. So before you rely on an empty list, wait until CompareKv finds another member with the
// same entries.
struct WatchKv {
  struct Answer {};
  using Part = KvUpdates;
  std::string prefix{};  // "": everything
  bool whole = false;    // the prefix is the complete key
  bool present = true;   // begin with the existing entries
};
inline constexpr std::size_t kKvWatchesMax = 32768;

// Waits until enough members have this write, or until the timeout. In the answer, `answered` members have it,
// `silent` ones may not, and `others` do not run hearsay, or run version 0.1. Errors: not_found (this node has no
// such write), and those of Query.
struct FindKvHolders {
  using Answer = QueryEnd;
  using Part = QueryReply;
  KvVersion version;
  Holders wanted{};
  Duration timeout = std::chrono::seconds(10);  // 1 ms .. kQueryTimeoutMax
};
// The same for all entries: `answered` members have the same as this one. While somebody writes, that changes from
// moment to moment.
struct CompareKv {
  using Answer = QueryEnd;
  using Part = QueryReply;
  Holders wanted{};
  Duration timeout = std::chrono::seconds(2);
};

// The result of comparing all entries with another member, and of exchanging the differences.
struct KvRepair {
  std::string peer;
  std::uint64_t received = 0;  // entries that only the other member had
  std::uint64_t sent = 0;      // entries that only this node had
  std::uint64_t dropped = 0;   // entries that were deleted while this node was away
  // Entries of the other member that this node refuses, because none of their signers (KvConfig::signers) has
  // signed them. Counts up to about 65,000.
  std::uint64_t not_signed = 0;
  std::uint64_t bytes = 0;  // both ways, before compression and encryption
  std::uint32_t round_trips = 0;
  Duration took{};
  // The two still had different entries at the end: one of them refuses some, the other member has yet to drop
  // deleted ones, or somebody was writing.
  bool differs = false;
  // With identities: entries of the other member that this node refuses, because nothing proves that they were
  // permitted. Counts up to about 65,000. The sentence names the first, with its writer and the cause.
  std::uint64_t unproven = 0;
  std::string first_unproven{};
};
// Starts a comparison now. Nodes also do that themselves when they find that they differ. If a node's clock was
// more than a day ahead, nobody else accepts its entries. Then it takes the others' values of these keys, and
// writes its remaining entries again with the present time. Errors: not_found (no such member, or no other member),
// wrong_state (another RepairKv is running; this machine's clock is still ahead), unreachable (it ended without an
// answer; entries received before stay).
struct RepairKv {
  using Answer = KvRepair;
  std::string peer{};  // "": a random member
};

// Entries were changed, by any member. Changes within a tenth of a second are reported together. Read the values
// with ReadKv, or watch them.
struct KvChanged {
  static constexpr std::string_view kKind = "kv";
  void fields(Fields& to) const;
  std::string line() const;
  std::vector<std::string> keys;  // in order; at most 64
  std::uint64_t count = 0;        // number of all changed keys
};

// Figures about the store (NodeInfo::of).
struct KvFigures {
  static constexpr std::string_view kKind = "kv";
  void fields(Fields& to) const;
  std::string line() const;
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;    // keys, values, and kKvEntryBytes per entry, deleted ones included
  std::uint64_t deleted = 0;  // remembered deletions
  std::uint64_t hash = 0;     // of all entries; equal if two members have the same
  std::uint64_t writes = 0;   // accepted since the start, from this node and from others
  std::uint64_t repairs = 0;  // comparisons that found a difference
  std::uint32_t watches = 0;
  std::uint32_t unsaved = 0;    // not yet on the disk
  std::uint8_t progress = 100;  // how much of another member's store has come, in percent
  std::int64_t clock_ms = 0;    // by how much this machine's clock is ahead of most others
  std::string fault;            // why the disk refuses entries; empty: no error
  // True shortly after a start: others may have later values, because the entries have not yet been compared with
  // another member. Ends within seconds, even if no member answers.
  bool behind = false;
  std::uint32_t writers = 0;       // runs of members whose values are here; at most kKvWritersMax
  std::uint32_t past_writers = 0;  // remembered ones without values (KvConfig::past_writers_max)
};

// ---- for drivers that save the store (Host does) ----

struct KeptKv {
  std::string key;
  std::optional<std::string> value;  // none: a remembered deletion
  KvVersion version;
  std::uint64_t ends_ms = 0;  // since 1970; 0: never
  bool together = false;      // other entries have the same version
  // With identities. If a driver does not save these two, the node fetches the proofs again after each start.
  std::string proof{};      // any bytes, with which other members verify this entry
  bool is_partial = false;  // other entries of its write may not have arrived
};
// The known writes of a member, even if their entries are gone: all up to `until`, and these later ones.
struct KnownKv {
  struct Later {
    std::uint64_t time = 0;
    std::uint64_t before = 0;  // the writer's previous write
    auto operator<=>(const Later&) const = default;
  };
  std::string writer;
  std::uint32_t life = 0;
  std::uint64_t until = 0;
  std::vector<Later> later;
  // When its last value was replaced or deleted, as a KvVersion::time; 0: unknown. See KvConfig::past_writers_max.
  std::uint64_t last_held = 0;
  // The writer is forgotten, and a driver may delete what it has saved about it.
  bool is_empty() const { return until == 0 && later.empty(); }
  bool operator==(const KnownKv&) const = default;
};
// A former value of a key. Later ones have higher numbers.
struct FormerKv {
  std::uint64_t number = 0;
  KvUpdate what;
};
struct KvToKeep {
  std::uint64_t number = 0;
  std::uint32_t life = 0;                         // of this node's store
  std::vector<KeptKv> entries;                    // replace the saved entries with these keys
  std::vector<std::string> forgotten;             // delete the saved entries with these keys
  std::vector<KnownKv> known;                     // replace what was saved about these writers
  std::vector<FormerKv> former{};                 // must be restored before all entries
  std::vector<std::uint64_t> former_forgotten{};  // numbers of former values to delete
  // Past writers up to this time are forgotten. Replaces the saved one; must be restored after all entries.
  std::optional<std::uint64_t> horizon{};
};
// The action SaveKv (action.h) as a notice, for drivers that only handle notices.
struct KeepKv {
  static constexpr std::string_view kKind = "keep";
  void fields(Fields& to) const;
  std::string line() const;
  std::shared_ptr<const KvToKeep> what;
};
// The answer to SaveKv.
struct KvKept {
  struct Answer {};
  std::uint64_t number = 0;
  std::string fault{};  // empty: it is on the disk
};
// Everything that is not known to be on the disk yet; null: nothing. A driver that ends the node in order reads
// this after the node's last input, and saves it after the last SaveKv, whether that succeeded or not.
struct ReadUnsavedKv {
  static constexpr bool kIsQuestion = true;
  using Answer = std::shared_ptr<const KvToKeep>;
};
// The saved store, to be passed at the start before anything else. May come in several pieces.
struct RestoreKv {
  struct Answer {};
  std::shared_ptr<const KvToKeep> what;
};

// What is wrong with this key; none: it is valid.
std::optional<Error> fault_of_kv_key(std::string_view key);

}  // namespace hearsay
