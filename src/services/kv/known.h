// The writes that this node knows of, even if their entries are gone: a version vector, with the few later writes
// after a gap (the exceptions of WinFS, the dots of Riak).
//
// If a peer offers an entry that is known here, but not held, the entry was replaced or deleted. It is dead,
// however long ago that was. So a member that was away for a year cannot bring back deleted entries, although
// nobody remembers the deletions. A held entry need not be known. But an entry that was held and is gone must be
// known.
//
// Others delete what a node knows and does not hold, so a write must never become known by mistake
// (docs/decisions/0058).
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/kv.h"

namespace hearsay::services::kv {

// Limit for writers, counting each of their lives. Each costs about 100 bytes for ever. Writes of further ones are
// refused.
inline constexpr std::size_t kWritersMax = 65536;
// With fewer writers than this, a node begins a new life in each run in which it writes. With more, it continues
// the life on its disk, which may be a backup that lacks some writes of that life.
inline constexpr std::size_t kExactWritersMax = 4096;
// Limit for later writes of one writer. If there are more, the oldest is forgotten. Then the write that replaced
// its entry protects against it.
inline constexpr std::size_t kLaterMax = 4096;
// Limit for later writes of all writers, learned from other nodes.
inline constexpr std::size_t kAllLaterMax = 65536;

class Known {
 public:
  using Writer = std::uint32_t;  // an index into this object only
  static constexpr Writer kNobody = UINT32_MAX;

  // kNobody: there are too many. There is always room for ourselves.
  Writer writer(std::string_view name, std::uint32_t life, bool ours = false);
  Writer find(std::string_view name, std::uint32_t life) const;
  const std::string& name(Writer writer) const { return rows_[writer].writer; }
  std::uint32_t life(Writer writer) const { return rows_[writer].life; }
  std::uint64_t hash(Writer writer) const { return hashes_[writer]; }
  const KnownKv& row(Writer writer) const { return rows_[writer]; }
  std::size_t size() const { return rows_.size(); }

  // Whether no life is continued from a disk, so that only writes are known that were really seen.
  bool is_exact() const { return rows_.size() < kExactWritersMax; }

  bool has(Writer writer, std::uint64_t time) const;
  bool has_all_of(const Known& other) const;
  // `before`: the writer's previous write; 0: there was none.
  void add(Writer writer, std::uint64_t time, std::uint64_t before);
  // The same if the previous write is unknown.
  void add(Writer writer, std::uint64_t time) { add(writer, time, time - 1); }
  // Adds everything that another node knows, except writers with writes after `latest`.
  void merge(const std::vector<KnownKv>& theirs, std::uint64_t latest);
  const std::vector<KnownKv>& all() const { return rows_; }
  // Forgets all writes.
  void forget();

  // Equal for the same knowledge.
  std::uint64_t hash() const;
  // The writers with new writes since the last call.
  std::set<Writer> take_changed() { return std::exchange(changed_, {}); }
  const std::set<Writer>& changed() const { return changed_; }

 private:
  // Merges later writes that continue the complete ones.
  void close_up(KnownKv& row);

  std::vector<KnownKv> rows_;
  std::size_t later_ = 0;              // in all rows
  std::vector<std::uint64_t> hashes_;  // of name and life
  std::map<std::pair<std::string, std::uint32_t>, Writer, std::less<>> by_name_;
  std::set<Writer> changed_;
};

}  // namespace hearsay::services::kv
