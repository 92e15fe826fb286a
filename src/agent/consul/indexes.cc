#include "agent/consul/indexes.h"

#include <algorithm>

#include "base/hash.h"

namespace hearsay::agent::consul {

Indexes::Indexes(std::string_view agent) : agent_(base::quick_hash(as_bytes(agent)) % 1024) {}

std::uint64_t Indexes::of_hash(std::string_view thing, std::uint64_t hash, WallTime now) {
  const std::uint64_t key = base::quick_hash(as_bytes(thing));
  const auto known = seen_.find(key);
  if (known != seen_.end() && known->second.hash == hash) return of_version(known->second.version);
  // Those who wait for a forgotten thing are answered once without a change.
  if (known == seen_.end() && seen_.size() >= kThingsMax) seen_.clear();
  const auto ms = std::max<std::int64_t>(now.time_since_epoch() / std::chrono::milliseconds(1), 1);
  last_ = std::max(last_ + 1, static_cast<std::uint64_t>(ms));
  seen_[key] = {hash, last_};
  return of_version(last_);
}

}  // namespace hearsay::agent::consul
