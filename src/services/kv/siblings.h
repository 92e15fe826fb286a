// Keys that keep concurrent values until somebody has read and replaced them (KvConfig::siblings).
//
// Each value is its own entry. Its name is made of the key, a mark, and the write. A write adds one value, and
// deletes those that it replaces, all in one step. So of two concurrent writes, each deletes the values that both
// had read, but not the other's new value. That gives the result of dotted version vectors (Preguiça et al. 2012),
// without any merging.
#pragma once

#include <string>
#include <string_view>

#include "base/hash.h"
#include "base/hex.h"
#include "wire/kv.h"

namespace hearsay::services::kv {

inline std::string sibling_key(std::string_view key, const KvVersion& version) {
  base::Hasher hash;
  hash.add(version.time);
  hash.add(version.writer);
  hash.add(std::uint64_t{version.life});
  std::string name(key);
  name += wire::kKvSiblingMark;
  name += base::to_hex(hash.value());
  return name;
}

inline bool is_sibling(std::string_view key) { return key.contains(wire::kKvSiblingMark); }
// The key of an entry as users see it.
inline std::string_view key_of_people(std::string_view key) {
  return key.substr(0, key.find(wire::kKvSiblingMark));
}

}  // namespace hearsay::services::kv
