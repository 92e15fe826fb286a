// Whether a permission covers a need. Tokens and members are both judged by this, so one role means the same for
// both. docs/roles.md has the rules.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/resource.h"

namespace hearsay::base {

// A resource, or some of its names: "agent", "kv:app/limit", "kv:app/*".
struct Scope {
  enum Extent : std::uint8_t {
    prefix,
    exact,
    some,  // only in a Need: any name will do
  };
  Resource resource = Resource::everything;
  std::string name{};
  Extent extent = prefix;

  bool operator==(const Scope&) const = default;
};
// Consul's flags of a key are the value of a second key with this prefix (agent/consul/kv_entries.h).
inline constexpr std::string_view kConsulFlagsPrefix = "_consul_flags/";

std::string scope_text(const Scope& scope);
// The reverse: only a * at the end makes a prefix. None: it names no resource.
std::optional<Scope> scope_from_text(std::string_view text);

// What a need comes to, so that no resource is a way around the permission of another.
std::vector<Scope> scopes_behind(Mode mode, Scope scope);
bool covers(const Scope& granted, const Scope& needed);
// None: the permissions suffice.
std::optional<Scope> first_missing(std::span<const Scope> granted, Mode mode, const Scope& wanted);

}  // namespace hearsay::base
