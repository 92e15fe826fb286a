// Where rollouts keep their records in the store, and how they copy the last good values
// (docs/protocol/rollouts.md). For the prefix web/, the records are below _rollouts/web///, and the copy of
// web/conf is _rollouts/web///good/conf. A prefix never has two slashes in a row, so its end can be found.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "hearsay/kv_signed.h"
#include "hearsay/rollouts.h"

namespace hearsay::services::rollout {

inline std::string records_folder_of(const std::string& prefix) {
  return std::string(kRolloutKeyPrefix) + prefix + "//";
}

// The key of which this one is the last good copy. None: it is not a copy.
inline std::optional<std::string> original_of_copy(const std::string& key) {
  constexpr std::string_view kMark = "///good/";
  const std::size_t mark = key.find(kMark, kRolloutKeyPrefix.size());
  if (!is_rollout_key(key) || mark == std::string::npos) return std::nullopt;
  return key.substr(0, mark + 1).substr(kRolloutKeyPrefix.size()) + key.substr(mark + kMark.size());
}

// Precedes a signed value in a copy, because its signature does not fit the key of the copy.
inline constexpr char kCopyEscape = '=';

inline void escape_copy(std::string& value) {
  if (value.starts_with(kCopyEscape) || read_signed(value)) value.insert(value.begin(), kCopyEscape);
}

inline void unescape_copy(std::string& value) {
  if (value.starts_with(kCopyEscape)) value.erase(0, 1);
}

}  // namespace hearsay::services::rollout
