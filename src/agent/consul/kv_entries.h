// Keys as Consul shows them.
//
// The store has no field for Consul's flags. They are the value of a second key, "_consul_flags/KEY", which is
// written together with KEY, and counts only while both have the same version. So any other write of KEY clears its
// flags, and members of every release store and pass them on. Consul's API does not show these keys.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "base/types/scope.h"
#include "hearsay/kv.h"

namespace hearsay::agent::consul {

inline constexpr std::string_view kFlagsPrefix = base::kConsulFlagsPrefix;
inline std::string flags_key(std::string_view key) { return std::string(kFlagsPrefix) + std::string(key); }

// `flags`: the entry of flags_key(), if there is one.
std::uint64_t index_of_key(const KvEntry& entry, const std::optional<KvEntry>& flags);
boost::json::object kv_view(const KvEntry& entry, const std::optional<KvEntry>& flags);

}  // namespace hearsay::agent::consul
