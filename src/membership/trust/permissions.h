// What a role allows a member to write.
#pragma once

#include <algorithm>

#include "hearsay/files.h"
#include "hearsay/identity.h"
#include "hearsay/rollouts.h"

namespace hearsay::trust {

// Something that is written, such as {"event:", "deploy"}.
struct Subject {
  std::string_view kind;
  std::string_view name;
};

inline Subject kv_subject(std::string_view key) {
  key = key.substr(0, key.find('\x1f'));  // the mark of a sibling
  if (is_rollout_key(key)) key.remove_prefix(kRolloutKeyPrefix.size());
  return key.starts_with(kFileKeyPrefix) ? Subject{"file:", key.substr(kFileKeyPrefix.size())}
                                         : Subject{"kv:", key};
}

inline bool allows(const MemberRole& role, const Subject& subject) {
  return std::ranges::any_of(role.write, [&](std::string_view permission) {
    if (!permission.starts_with(subject.kind)) return permission == "*";
    const std::string_view name = permission.substr(subject.kind.size());
    return name.ends_with('*') ? subject.name.starts_with(name.substr(0, name.size() - 1)) : subject.name == name;
  });
}

inline bool allows_all_keys(const MemberRole& role) {
  return allows(role, {"kv:", ""}) && allows(role, {"file:", ""});
}

// All members may send the queries that nodes answer by themselves, except those that change the shared key.
inline bool is_query_for_all(std::string_view name) {
  return name.starts_with("_hearsay_") || name == "_serf_ping" || name == "_serf_conflict";
}

}  // namespace hearsay::trust
