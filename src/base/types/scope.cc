#include "base/types/scope.h"

#include <algorithm>

#include "base/types/service_keys.h"
#include "hearsay/catalogue.h"
#include "hearsay/files.h"
#include "hearsay/rollouts.h"

namespace hearsay::base {
namespace {

// hearsay's own features use these names: a query can list the cluster's keys, and a published value can stand for
// a service.
bool is_reserved(const Scope& scope) {
  const std::string& name = scope.name;
  if (scope.resource == Resource::event || scope.resource == Resource::query) return name.starts_with('_');
  return scope.resource == Resource::state &&
         (name.starts_with('_') || name.starts_with(kFactsPrefix) || name.starts_with(kHealthPrefix));
}

std::optional<Scope> first_uncovered(std::span<const Scope> granted, const std::vector<Scope>& all_needed) {
  for (const Scope& needed : all_needed) {
    if (std::ranges::none_of(granted, [&](const Scope& scope) { return covers(scope, needed); })) return needed;
  }
  return std::nullopt;
}

}  // namespace

std::string scope_text(const Scope& scope) {
  if (!has_names(scope.resource)) return name_of(scope.resource);
  return name_of(scope.resource) + ":" + scope.name +
         (scope.extent == Scope::prefix ? "*"
          : scope.extent == Scope::some ? "NAME"
                                        : "");
}

std::optional<Scope> scope_from_text(std::string_view text) {
  const std::size_t colon = std::min(text.find(':'), text.size());
  const auto* word = std::ranges::find(kResourceWords, text.substr(0, colon));
  if (word == kResourceWords.end()) return std::nullopt;
  Scope scope{static_cast<Resource>(word - kResourceWords.begin())};
  if (!has_names(scope.resource)) return colon == text.size() ? std::optional(scope) : std::nullopt;
  if (colon + 1 >= text.size()) return std::nullopt;
  std::string_view name = text.substr(colon + 1);
  scope.extent = name.ends_with('*') ? Scope::prefix : Scope::exact;
  if (scope.extent == Scope::prefix) name.remove_suffix(1);
  scope.name = scope.resource == Resource::service ? service_key(name) : name;
  return scope;
}

std::vector<Scope> scopes_behind(Mode mode, Scope scope) {
  if (scope.resource == Resource::service) scope.name = service_key(scope.name);
  if (mode == Mode::read) return {scope};
  if (is_reserved(scope)) return {Scope{}};
  if (scope.resource != Resource::kv) return {scope};
  if (is_rollout_key(scope.name)) scope.name.erase(0, kRolloutKeyPrefix.size());
  if (scope.name.starts_with(kFileKeyPrefix))
    return {{Resource::file, scope.name.substr(kFileKeyPrefix.size()), scope.extent}};
  if (scope.extent == Scope::prefix && kFileKeyPrefix.starts_with(scope.name)) return {scope, {Resource::file}};
  return {scope};
}

bool covers(const Scope& granted, const Scope& needed) {
  if (granted.resource == Resource::everything || needed.resource == Resource::anything) return true;
  if (granted.resource != needed.resource) return false;
  if (needed.extent == Scope::some) return true;
  return granted.extent == Scope::prefix ? needed.name.starts_with(granted.name) : granted == needed;
}

std::optional<Scope> first_missing(std::span<const Scope> granted, Mode mode, const Scope& wanted) {
  const auto missing = first_uncovered(granted, scopes_behind(mode, wanted));
  const bool writes_flags = mode == Mode::write && wanted.resource == Resource::kv &&
                            wanted.extent == Scope::exact && wanted.name.starts_with(kConsulFlagsPrefix);
  if (!missing || !writes_flags) return missing;
  // The permission for a key covers its flags, too.
  const Scope key{Resource::kv, wanted.name.substr(kConsulFlagsPrefix.size()), Scope::exact};
  return first_uncovered(granted, scopes_behind(mode, key));
}

}  // namespace hearsay::base
