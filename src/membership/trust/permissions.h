// What a role allows a member to write. The matching is that of tokens (base/types/scope.h).
#pragma once

#include "base/types/scope.h"
#include "hearsay/identity.h"

namespace hearsay::trust {

using base::Resource;

// Something that is written, such as {Resource::event, "deploy"}.
struct Subject {
  Resource resource;
  std::string_view name{};
};
// For the key of an entry, which may be a sibling.
Subject kv_subject(std::string_view key);

// The permission that the role lacks for this; none: it is allowed.
std::optional<base::Scope> missing_permission(const MemberRole& role, const Subject& subject);
inline bool allows(const MemberRole& role, const Subject& subject) { return !missing_permission(role, subject); }
bool allows_all_keys(const MemberRole& role);
// Whether `role` may write every key and file that `other` may.
bool allows_keys_of(const MemberRole& role, const MemberRole& other);
// What both roles allow.
MemberRole intersection(const MemberRole& first, const MemberRole& second);
// The role as certificates have it: a name that ends in "/" is a prefix, as for tokens.
MemberRole with_prefixes(MemberRole role);
// A role of release 0.4, with what every member could do then: take part in rollouts, and remove members.
MemberRole with_implied_permissions(MemberRole role);

// All members may send the queries that nodes answer by themselves, except those that change the shared key.
inline bool is_query_for_all(std::string_view name) {
  return name.starts_with("_hearsay_") || name == "_serf_ping" || name == "_serf_conflict";
}

}  // namespace hearsay::trust
