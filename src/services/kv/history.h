// Former values and deletions of keys. When there are too many, the oldest of all keys is forgotten.
#pragma once

#include <list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/kv.h"

namespace hearsay::services::kv {

// What a former value takes in memory beside its key and value: its version, and its places in the list and the
// index.
inline constexpr std::size_t kFormerBytes = 320;

// Equal only if both are values or both are ends, because a value and its expiry have the same version.
inline bool is_same_past(const KvUpdate& a, const KvUpdate& b) {
  return a.version == b.version && a.value.has_value() == b.value.has_value();
}

class History {
 public:
  void set_bytes_max(std::uint64_t bytes_max);
  bool is_kept() const { return bytes_max_ > 0; }
  // Does nothing if it equals the latest former value.
  void add(KvUpdate former);
  // In the order in which they were added.
  std::vector<KvUpdate> of(std::string_view key) const;
  // The first key from `from` on that has former values; null: none.
  const std::string* next_key(std::string_view from) const;
  // When the latest former value was written; 0: there is none.
  std::uint64_t latest_ms(std::string_view key) const;

  // Adds former values that are not on the disk yet, and numbers of forgotten ones to delete there: at most `most`
  // of each.
  void take_unsaved(KvToKeep& to, std::size_t most);
  // The same without a limit, and without counting them as saved.
  void copy_unsaved(KvToKeep& to) const;
  bool has_unsaved() const { return !all_.empty() && all_.back().number > saved_; }
  // The number of the latest former value.
  std::uint64_t last() const { return last_; }
  // Undoes take_unsaved() after the disk has failed.
  void put_back(const KvToKeep& what);
  // Restores former values from the disk, in their order.
  void restore(const std::vector<FormerKv>& kept);

 private:
  using All = std::list<FormerKv>;
  // False: it is larger than the whole history may be.
  bool insert(FormerKv former);
  void forget(All::iterator position);
  All::const_iterator first_unsaved() const;

  std::uint64_t bytes_max_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t last_ = 0;                // the number of the latest
  std::uint64_t saved_ = 0;               // up to this number they are on the disk, or on their way
  std::vector<std::uint64_t> forgotten_;  // numbers of forgotten ones that are on the disk
  All all_;
  std::map<std::string, std::vector<All::iterator>, std::less<>> by_key_;
};

}  // namespace hearsay::services::kv
