// What the records in a copy of the store say about its rollouts (docs/protocol/rollouts.md).
#pragma once

#include <array>
#include <string>
#include <vector>

#include "cli/kv/store_copy.h"

namespace hearsay::cli {

struct SavedRollout {
  std::string prefix;
  std::string present{};  // versions; empty: there is none
  std::string good{};
  std::string run{};   // of the present version, unless that is the good one
  std::string halt{};  // why the present version is halted or aborted; empty: it is not
  StoreCopy good_keys{};
  // Those that say which version is good and which is halted. Plans are not among them, because they name machines.
  StoreCopy records{};
  bool has_good_keys = true;  // false: the members were still writing their copy

  std::string key_of_last_good() const;
  // The records that keep members from trying the present version. REQUIRES: it has a run.
  std::array<api::KvChange, 2> halt_as_partial() const;
};

// In the order of their prefixes.
std::vector<SavedRollout> rollouts_in(const StoreCopy& store);
StoreCopy keys_below(const StoreCopy& store, const std::string& prefix);
// As a rollout of this prefix names it.
std::string version_below(const StoreCopy& store, const std::string& prefix);
// "web/a" for the copy of its last good value, and the key itself for any other.
std::string original_of_key(const std::string& key);
// The same for its value.
StoredKey original_of_value(const std::string& key, StoredKey stored);

// The record that halts every version of this prefix, until the restore deletes it with its last write.
api::KvChange restoring_mark(const std::string& prefix);

}  // namespace hearsay::cli
