#include "membership/trust/permissions.h"

#include <algorithm>

#include "wire/kv.h"

namespace hearsay::trust {
namespace {

using base::Scope;

std::vector<Scope> scopes_of(const MemberRole& role) {
  std::vector<Scope> scopes;
  for (const std::string& permission : role.write) {
    if (auto scope = base::scope_from_text(permission)) scopes.push_back(*std::move(scope));
  }
  return scopes;
}

}  // namespace

Subject kv_subject(std::string_view key) { return {Resource::kv, key.substr(0, key.find(wire::kKvSiblingMark))}; }

std::optional<Scope> missing_permission(const MemberRole& role, const Subject& subject) {
  const auto extent = has_names(subject.resource) ? Scope::exact : Scope::prefix;
  return base::first_missing(scopes_of(role), base::Mode::write,
                             {subject.resource, std::string(subject.name), extent});
}

bool allows_all_keys(const MemberRole& role) {
  return !base::first_missing(scopes_of(role), base::Mode::write, {Resource::kv});
}

bool allows_keys_of(const MemberRole& role, const MemberRole& other) {
  if (role.write == other.write || allows_all_keys(role)) return true;
  if (allows_all_keys(other)) return false;
  const std::vector<Scope> allowed = scopes_of(role);
  return std::ranges::none_of(scopes_of(other), [&](const Scope& scope) {
    const bool is_for_entries = scope.resource == Resource::kv || scope.resource == Resource::file;
    return is_for_entries && base::first_missing(allowed, base::Mode::write, scope);
  });
}

// Of two permissions, either one covers the other, or they have nothing in common.
MemberRole intersection(const MemberRole& first, const MemberRole& second) {
  MemberRole both{first.name, {}};
  const auto add_covered = [&both](const MemberRole& role, const MemberRole& by) {
    const std::vector<Scope> limits = scopes_of(by);
    for (const Scope& scope : scopes_of(role)) {
      const std::string text = scope_text(scope);
      const bool is_covered = std::ranges::any_of(limits, [&](const Scope& limit) { return covers(limit, scope); });
      if (is_covered && std::ranges::count(both.write, text) == 0) both.write.push_back(text);
    }
  };
  add_covered(first, second);
  add_covered(second, first);
  if (both.write != first.write)
    both.name = both.write == second.write ? second.name : first.name + "&" + second.name;
  return both;
}

MemberRole with_implied_permissions(MemberRole role) {
  if (std::ranges::count(role.write, "*") == 0) role.write.insert(role.write.end(), {"rollout:*", "agent"});
  return role;
}

MemberRole with_prefixes(MemberRole role) {
  for (std::string& permission : role.write) {
    if (permission.ends_with('/')) permission += '*';
  }
  return role;
}

}  // namespace hearsay::trust
