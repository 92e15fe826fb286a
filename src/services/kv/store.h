// All entries of a node, including remembered deletions, and the rules that decide which of two writes wins. It has
// no clock: callers pass the time.
//
// Why a deleted key cannot return. Every write has a version: its time and its writer. Suppose that a member has
// missed the deletion of a key, and offers the old value again.
//
// 1. For KvConfig::tombstone_age, the deletion is an entry like any other. Its version is later than that of the
//    value, so the value loses (outranks).
// 2. When an entry is replaced or removed, its version is added to the known writes (make_known, known.h), at the
//    latest when the rest of its write has come. Those need only one row for each writer, so they outlast the
//    deletion. A write that is known but not held must have been replaced or deleted, and take() rejects it.
// 3. A node that never held the value learns its version from the known writes of a peer, at the end of a complete
//    comparison (repair.h). A deletion whose rumor arrives late is kept longer, to leave time for that.
// 4. The member with the old value finds in a comparison that its peer knows the write and lacks the entry. So it
//    drops the entry, too.
//
// The argument has limits. A write that no deleting member ever saw counts as new once the deletion is forgotten.
// Writes after a gap are known only up to kLaterMax, until a comparison closes the gap.
// Beyond KvConfig::past_writers_max, the oldest writers without values are forgotten. A
// value of such a writer cannot be told from one that never arrived, so it is kept and reported (take_ancient).
// Where known writes cannot be trusted, the deletions themselves are kept: see is_guarded and keep_old_deletions.
//
// store_take.cc decides what a write changes, store.cc keeps the entries and their indexes, and store_reads.cc
// answers questions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/config.h"
#include "services/kv/hash_tree.h"
#include "services/kv/history.h"
#include "services/kv/known.h"
#include "services/kv/overflow.h"
#include "services/kv/second_opinion.h"
#include "services/kv/sketch.h"
#include "wire/identity.h"
#include "wire/kv.h"

namespace hearsay::services::kv {

// An answer with many keys ends when it reaches this size.
inline constexpr std::size_t kListBytesMax = std::size_t{4} << 20;

inline constexpr std::uint64_t kOldDeletionsMax = 65536;

// Entries that every other write replaces (Store::take_back) have earlier times than this.
inline constexpr std::uint64_t kTakenBack = std::uint64_t{1} << 32;

// Accepts another node's expiry of an entry up to this much before our own clock would expire it.
inline constexpr std::uint64_t kEndToleratedMs = 5000;

// Whether another node may be right that the value of this write has expired.
bool may_have_expired(std::uint64_t time, std::uint64_t ends_ms, std::uint64_t now_ms);

struct Entry {
  std::string value;
  std::uint64_t time = 0;
  // When the entry expires, or when its deletion may be forgotten; ms since 1970. 0: never.
  std::uint64_t ends_ms = 0;
  Known::Writer writer = 0;
  bool deleted = false;
  bool together = false;  // other entries have the same version
  bool unsaved = false;
  // A limited member has brought it without the other entries of its write. That write must not become known
  // through it, because then those would count as deleted.
  bool is_partial = false;
  std::uint64_t created = 0;  // as in KvEntry
  std::uint64_t changed = 0;
  std::string proof{};  // a verified wire::KvProof; empty: none
};

class Store {
 public:
  using Entries = std::map<std::string, Entry, std::less<>>;
  using Place = Entries::const_iterator;
  using Ends = std::set<std::pair<std::uint64_t, std::string_view>>;  // Entry::ends_ms, and the key

  explicit Store(const KvConfig& config) : known(config.keep), keep_(config.keep) { configure(config); }
  void configure(const KvConfig& config);

  enum class Taken {
    news,       // it was stored, except for parts that are outdated
    held,       // it was here already
    dead,       // known, but replaced or deleted since
    older,      // the present entry is later
    blocked,    // the same, but others refuse the present entry, because its time is too far ahead
    no_room,    // it exceeds KvConfig::bytes_max
    refused,    // the writer lacks a valid signature
    malformed,  // no member sends this: a key twice, or more than fits into a write
  };
  // us: it was checked before, and is on the disk.
  enum class From { others, us };
  // Applies all entries of one write, or none. `before`: the writer's previous write, if known. Appends the keys
  // with visible changes to `changed`. REQUIRES: not empty, and all with the same version.
  Taken take(std::span<const wire::KvRecord> write, std::optional<std::uint64_t> before, std::uint64_t now_ms,
             std::vector<std::string>& changed, From from = From::others);
  // False if this store has these entries or later ones, or knows that they are dead.
  bool would_change(std::span<const wire::KvRecord> write) const;
  // REQUIRES: the entry is here.
  void set_proof(std::string_view key, std::string proof);
  // Call before an entry goes, so that it cannot come back.
  void make_known(const Entry& entry);
  // Restores a saved entry. Call before anything else.
  void restore(const KeptKv& kept);
  // Adds an entry to the history before it is replaced. May be called some time earlier, so that the disk gets both
  // together.
  void remember(std::string_view key, const Entry& entry);
  // Deletes expired entries, and forgets old deletions. Appends the keys that are no longer visible to `ended`.
  void expire(std::uint64_t now_ms, std::vector<std::string>& ended);
  // 0: nothing will end.
  std::uint64_t next_end_ms() const { return first_to_end() == ends_.end() ? 0 : first_to_end()->first; }
  // For clusters with limited roles. Nobody believes such a member about the writes that it knows, so known writes
  // cannot stand in for forgotten deletions. Up to kOldDeletionsMax are kept, while half of the store is free.
  void keep_old_deletions(bool is_wanted) { wants_old_deletions_ = is_wanted; }
  // Other members refuse entries with a later time than this.
  void believe_until(std::uint64_t time) { believed_ = time; }
  // Changes all entries with later times than `latest`, so that every other write replaces them, and makes `writer`
  // their writer. Drops deletions with such times. Forgets all known writes, which other members will send again.
  // Returns the latest remaining time.
  std::uint64_t take_back(std::uint64_t latest, std::uint64_t now_ms, Known::Writer writer);
  // Entries that take_back() has changed, and that no write has replaced since.
  std::vector<std::string> taken_back() const;
  static bool is_taken_back(const Entry& entry) { return entry.time < kTakenBack && !entry.deleted; }
  // Another node knows that this entry was deleted.
  void drop(std::string_view key);

  const Entries& entries() const { return entries_; }
  const Entry* find(std::string_view key) const;
  // Whether writes of this key need a signature (KvConfig::signers).
  bool is_guarded(std::string_view key) const { return signers_of(key) != nullptr; }
  // Whether a write of this time may have been deleted so long ago that nobody remembers the deletion. A later
  // deletion is still remembered, so a claim without it is not enough.
  bool may_be_forgotten(std::uint64_t time, std::uint64_t now_ms) const {
    return (time >> 16) + tombstone_ms_ <= now_ms;
  }
  // Whether the record has a valid signature, if it needs one.
  bool is_permitted(const wire::KvRecord& record) const;
  // Whether the key keeps concurrent values until a later write replaces them (siblings.h).
  bool keeps_siblings(std::string_view key) const;

  static bool is_visible(const Entry& entry);
  static std::string_view value_of(const Entry& entry);
  // The visible state of a key: its latest value, or its deletion.
  struct Seen {
    std::string_view key;
    const Entry* entry = nullptr;
    std::uint32_t siblings = 0;  // number of other values
    std::uint64_t created = UINT64_MAX;
    std::uint64_t changed = 0;
    bool is_there() const { return entry != nullptr && is_visible(*entry); }
  };
  Seen see(std::string_view key) const;
  // The same for the key whose entries begin at `place`, which then moves to the next key. REQUIRES: not the end.
  Seen see_next(Place& place) const;
  // Where the next key begins.
  Place behind(std::string_view key) const { return entries_.lower_bound(std::string(key) + ' '); }
  // The entries of all visible values of a key. `raw`: with signed deletions.
  std::vector<Place> values_of(std::string_view key, bool raw = false) const;
  KvVersion version_of(const Entry& entry) const {
    return {entry.time, known.name(entry.writer), known.life(entry.writer)};
  }
  KvEntry read(const Seen& seen, bool value = true) const;
  KvUpdate update_of(std::string_view key, const Entry& entry, std::uint32_t siblings = 0) const;
  // The answers to ListKv, ReadKvPage, ReadKvSiblings, ReadKvHistory and ListKvHistory.
  std::vector<KvEntry> list(const ListKv& question) const;
  KvPage page(const ReadKvPage& question) const;
  std::vector<KvEntry> siblings_of(const ReadKvSiblings& question) const;
  std::vector<KvUpdate> history_of(std::string_view key) const;
  KvPasts changed_since(const ListKvHistory& question) const;
  wire::KvRecord record_of(const std::string& key, const Entry& entry) const;
  // The keys of all entries with the same version, including this one.
  std::vector<std::string_view> together_with(const std::string& key, const Entry& entry) const;

  // How many entries have the proof of each signer. Those without one count for the signer 0.
  struct Proven {
    std::uint32_t entries = 0;
    std::uint32_t values = 0;
  };
  const std::map<wire::KeyId, Proven>& provers() const { return provers_; }
  // Without those that have signed only deletions beyond their age.
  std::set<wire::KeyId> present_provers() const;
  std::uint64_t added_without_proof() const { return added_without_proof_; }

  const Ends& ends() const { return ends_; }
  const HashTree& tree() const { return tree_; }
  const Sketch& sketch() const { return sketch_; }
  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t bytes_max() const { return bytes_max_; }
  std::uint64_t deleted() const { return entries_.size() - tree_.all().count; }
  // Whether this write is among the known ones.
  bool knows(std::string_view writer, std::uint32_t life, std::uint64_t time) const;
  // Whether this write is here, or was, even if it waits for a second opinion before it becomes known.
  bool has_taken(std::string_view writer, std::uint32_t life, std::uint64_t time) const;
  // Whether taking it again would change nothing. A deletion may be known while a value that it removes is here.
  bool has_applied(std::span<const wire::KvRecord> write) const;
  // The keys that were deleted since this time, the latest first, and at most `most` of them.
  std::vector<std::string_view> deleted_since(std::uint64_t since_ms, std::uint64_t now_ms, std::size_t most) const;

  // Keys that have come since the last call, and are from before the horizon (known.h). Nobody can tell whether
  // they had not arrived before, or were deleted. They are kept.
  std::vector<std::string> take_ancient() { return std::exchange(ancient_, {}); }

  // Keys whose entries were changed or removed since they were last saved: `most` of them, and the other keys of
  // their writes. On the disk, too, a part of a write would make the rest count as deleted.
  std::vector<std::string> take_unsaved(std::size_t most);
  void note_unsaved(const std::string& key);
  std::size_t unsaved() const { return unsaved_.size(); }
  const std::vector<std::string>& unsaved_keys() const { return unsaved_; }

  Known known;
  SecondOpinion second_opinion;
  History history;
  Overflow overflow;

 private:
  // The steps of take(), in their order.
  struct Incoming;
  struct Comparison;
  Comparison compare(const Incoming& write) const;
  bool is_same_write(const Incoming& write, const wire::KvRecord& record, const Entry& held) const;
  bool is_dead(bool is_known, const wire::KvRecord& record, const Entry* held) const;
  bool exceeds_write_limits(const Incoming& write) const;
  std::optional<Taken> maybe_refuse(const Incoming& write, const Comparison& found);
  void apply_record(const Incoming& write, const wire::KvRecord& record, std::uint64_t number,
                    std::vector<std::string>& changed);
  std::uint64_t deletion_ends_ms(const Incoming& write, const wire::KvRecord& record, const Entry* held) const;
  void maybe_make_known(const Incoming& write, const Comparison& found);

  static std::uint64_t bytes_of(std::string_view key, const Entry& entry) {
    return key.size() + entry.value.size() + kKvEntryBytes;
  }
  // When it was written, deleted, or expired.
  std::uint64_t changed_ms(const Entry& entry) const {
    return entry.deleted && entry.ends_ms > tombstone_ms_ ? entry.ends_ms - tombstone_ms_ : entry.time >> 16;
  }
  bool keeps_old_deletions() const {
    return wants_old_deletions_ && deleted() <= kOldDeletionsMax && bytes_ <= bytes_max_ / 2;
  }
  Ends::const_iterator first_to_end() const {
    return keeps_old_deletions() ? ends_.lower_bound({only_deletions_before_ms_, {}}) : ends_.begin();
  }
  // The number of a change with this time (KvPage).
  std::uint64_t next_number(std::uint64_t time);
  std::uint64_t id_of(std::uint64_t position, const Entry& entry) const;
  bool outranks(const wire::KvRecord& record, const Entry& entry) const;
  const KvSigners* signers_of(std::string_view key) const;
  // Whether the whole write fits.
  bool has_room(std::span<const wire::KvRecord> write) const;
  static Entry entry_of(const wire::KvRecord& record, Known::Writer writer);
  void put(std::string_view key, Entry next, From from);
  // lift() removes an entry from the tree and the lists, settle() adds it again.
  void lift(Entries::iterator place);
  void settle(Entries::iterator place);
  void count_proof(const Entry& entry);
  void uncount_proof(const Entry& entry);

  Entries entries_;
  HashTree tree_;
  Sketch sketch_;
  Ends ends_;                                   // the keys are those of entries_
  std::uint64_t only_deletions_before_ms_ = 0;  // in ends_
  bool wants_old_deletions_ = false;
  std::map<wire::KeyId, Proven> provers_;
  std::uint64_t added_without_proof_ = 0;
  // For writes with several entries.
  std::map<std::pair<std::uint64_t, Known::Writer>, std::vector<const std::string*>> together_;
  std::vector<std::string> unsaved_;
  std::vector<std::string> ancient_;
  bool keep_ = false;
  std::uint64_t bytes_ = 0;
  std::uint64_t bytes_max_ = 0;
  std::uint64_t tombstone_ms_ = 0;
  std::uint64_t believed_ = UINT64_MAX;
  std::uint64_t latest_ = 0;   // the number of the latest change
  std::uint64_t dropped_ = 0;  // ... and of the latest one that left no deletion behind
  std::vector<KvSigners> signers_;
  std::vector<std::string> siblings_;
  VerifySignature verify_ = nullptr;
};

// The position of a key in the tree.
std::uint64_t position_of(std::string_view key);

}  // namespace hearsay::services::kv
