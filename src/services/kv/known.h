// The writes that this node knows of, even if their entries are gone: a version vector, with the few later writes
// after a gap (the exceptions of WinFS, the dots of Riak).
//
// If a peer offers an entry that is known here, but not held, the entry was replaced or deleted. It is dead,
// as long as its writer is remembered. So a member that was away cannot bring back deleted entries, although
// nobody remembers the deletions. A held entry need not be known. But an entry that was held and is gone must be
// known, unless other entries of its write may be missing (Entry::is_partial).
//
// Others delete what a node knows and does not hold, so a write must never become known by mistake
// (docs/decisions/0058). To forget a write can therefore lose no entry. Writers without values are *past* writers,
// and the oldest of them are forgotten: all whose last value went before a time that the members share, the
// *horizon* (docs/decisions/0074).
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hearsay/kv.h"
#include "wire/kv.h"

namespace hearsay::services::kv {

// Limit for later writes of one writer. If there are more, the oldest is forgotten. Then the write that replaced
// its entry protects against it.
inline constexpr std::size_t kLaterMax = 4096;
// Limit for later writes of all writers, learned from other nodes.
inline constexpr std::size_t kAllLaterMax = 65536;

bool has_write(const KnownKv& row, std::uint64_t time);

class Known {
 public:
  using Writer = std::uint32_t;  // an index into this object only; trim() frees those without writes and entries
  using Id = std::pair<std::string, std::uint32_t>;  // name and life
  static constexpr Writer kNobody = UINT32_MAX;

  // `is_saved`: take_changed() will be called.
  explicit Known(bool is_saved = false) : is_saved_(is_saved) {}

  // Adds the writer if it is new.
  Writer writer(std::string_view name, std::uint32_t life);
  Writer find(std::string_view name, std::uint32_t life) const;
  std::vector<Writer> lives_of(std::string_view name) const;
  const std::string& name(Writer writer) const { return row(writer).writer; }
  std::uint32_t life(Writer writer) const { return row(writer).life; }
  std::uint64_t hash(Writer writer) const { return slots_[writer].id_hash; }
  const KnownKv& row(Writer writer) const { return slots_[writer].row; }
  std::size_t size() const { return by_id_.size(); }

  // ---- writes ----

  bool has(Writer writer, std::uint64_t time) const { return has_write(row(writer), time); }
  bool has(std::string_view name, std::uint32_t life, std::uint64_t time) const;
  bool has_all_of(const KnownKv& theirs) const;
  bool has_all_of(const Known& other) const;
  // `before`: the writer's previous write; 0: there was none.
  void add(Writer writer, std::uint64_t time, std::uint64_t before);
  // The same if the previous write is unknown.
  void add(Writer writer, std::uint64_t time) { add(writer, time, time - 1); }
  // Adds everything that another node knows, except writers with writes after `latest`.
  void merge(const std::vector<KnownKv>& theirs, std::uint64_t latest);
  // The writers with writes; all, or those in these groups.
  std::vector<KnownKv> all(const wire::KvWriterGroups& groups = wire::KvWriterGroups().set()) const;
  // Forgets all writes.
  void forget();

  // ---- forgetting past writers ----

  // The store has got an entry of this writer, or has lost one.
  void hold(Writer writer, std::uint64_t time, bool is_value);
  void release(Writer writer, bool is_value);
  bool has_values(Writer writer) const { return slots_[writer].values > 0; }
  std::size_t with_values() const { return with_values_; }
  std::size_t past() const { return past_; }
  std::uint64_t horizon() const { return horizon_; }
  bool is_behind(Writer writer, std::uint64_t horizon) const;
  void raise_horizon(std::uint64_t horizon);
  // Raises the horizon if there are too many past writers, and frees the unused indexes.
  void trim(std::size_t past_max);

  // ---- comparing and saving ----

  // Equal for the same knowledge.
  std::uint64_t hash() const { return hash_; }
  // The same for each group of writers. Empty if there are so few writers that they are cheaper to send than this.
  std::vector<std::uint64_t> group_hashes() const;
  // The groups for which another node has the same hash.
  wire::KvWriterGroups equal_groups(const std::vector<std::uint64_t>& theirs) const;
  std::size_t group_of(Writer writer) const { return hash(writer) % wire::kKvWriterGroups; }
  // The writers that have changed since the last take_changed().
  std::set<Id> changed() const;
  std::set<Id> take_changed();
  // Empty for a writer that is forgotten.
  KnownKv row_to_save(const Id& id) const;

 private:
  struct Slot {
    KnownKv row;
    std::uint64_t id_hash = 0;
    std::uint64_t share = 0;    // of hash()
    std::uint32_t entries = 0;  // in the store, with remembered deletions
    std::uint32_t values = 0;
    bool is_past = false;  // counted in past_
  };
  // Adds a later write; false: it was known.
  bool insert(KnownKv& row, std::uint64_t time, std::uint64_t before);
  // Merges later writes that continue the complete ones.
  void close_up(KnownKv& row);
  void clear(KnownKv& row);
  // Call after each change of a writer's writes, or of whether it has values.
  void on_changed(Writer writer);

  bool is_saved_;
  std::vector<Slot> slots_;
  std::vector<Writer> free_;
  std::set<Writer> maybe_unused_;
  std::map<Id, Writer, std::less<>> by_id_;
  std::size_t later_ = 0;  // in all rows
  std::size_t with_values_ = 0;
  std::size_t past_ = 0;
  std::uint64_t latest_ = 0;  // of all times seen
  std::uint64_t horizon_ = 0;
  std::uint64_t hash_ = 0;
  std::set<Writer> changed_;
  std::set<Id> freed_;  // changed, and without an index
};

}  // namespace hearsay::services::kv
