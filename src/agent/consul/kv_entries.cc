#include "agent/consul/kv_entries.h"

#include <algorithm>

#include "agent/consul/objects.h"
#include "base/base64.h"
#include "base/words.h"

namespace hearsay::agent::consul {

std::uint64_t index_of_key(const KvEntry& entry, const std::optional<KvEntry>& flags) {
  if (!flags) return entry.changed;
  // Writing the same value again does not raise `changed`, but it may set or clear the flags.
  const std::uint64_t time = entry.version.time;
  const std::uint64_t written = (time >> 16) * 1024 + std::min<std::uint64_t>(time & 0xffff, 1023);
  return std::max({entry.changed, flags->changed, written});
}

boost::json::object kv_view(const KvEntry& entry, const std::optional<KvEntry>& flags) {
  const bool has_flags = flags && flags->version == entry.version;
  boost::json::object view;
  view.reserve(6);
  view["LockIndex"] = 0;
  view["Key"] = text_of(entry.key);
  view["Flags"] = has_flags ? base::to_number<std::uint64_t>(flags->value).value_or(0) : 0;
  view["Value"] = nullptr;
  if (!entry.value.empty()) view["Value"] = base::to_base64(as_bytes(entry.value));
  view["CreateIndex"] = entry.created;
  view["ModifyIndex"] = index_of_key(entry, flags);
  return view;
}

}  // namespace hearsay::agent::consul
