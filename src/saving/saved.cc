#include "saving/saved.h"

#include <algorithm>

#include "hearsay/keys.h"

namespace hearsay::saving {

SavedKeys with_keys(const std::optional<SavedKeys>& before, const std::vector<Bytes>& configured,
                    const std::vector<Bytes>& keys) {
  SavedKeys saved = before.value_or(SavedKeys{});
  saved.configured = configured;
  std::vector<std::string>& removed = saved.removed;
  for (const auto* had : {&saved.configured, &saved.keys}) {
    for (const Bytes& key : *had) {
      std::erase(removed, key_fingerprint(key));
      removed.push_back(key_fingerprint(key));
    }
  }
  for (const Bytes& key : keys) std::erase(removed, key_fingerprint(key));
  if (removed.size() > kRemovedKeysMax) removed.erase(removed.begin(), removed.end() - kRemovedKeysMax);
  saved.keys = keys;
  return saved;
}

bool was_removed(const SavedKeys& saved, ByteView key) {
  return std::ranges::contains(saved.removed, key_fingerprint(key));
}

std::vector<Bytes> keys_at_start(const SavedKeys& saved, const std::vector<Bytes>& configured) {
  return saved.configured == configured || was_removed(saved, configured.front()) ? saved.keys : configured;
}

}  // namespace hearsay::saving
