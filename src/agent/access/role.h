// Roles, what requests need, and whether the one covers the other. docs/roles.md has the rules.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/permission.h"
#include "base/types/scope.h"
#include "hearsay/identity.h"
#include "hearsay/result.h"

namespace hearsay::agent {

using api::Mode;
using api::Resource;
using base::Scope;
using base::scope_text;

// Errors: invalid_argument.
Result<Scope> parse_scope(std::string_view text, Mode mode);
std::vector<std::string> scope_texts(const std::vector<Scope>& scopes);
// A role for a certificate, from permissions as people type them. Errors: invalid_argument.
Result<MemberRole> parse_member_role(const std::string& name, const std::vector<std::string>& write);

struct Need {
  Mode mode = Mode::write;
  Scope scope{};
  std::vector<std::string> other_names{};  // each of them will do, too
};
// All of them are needed.
using Needs = std::vector<Need>;
inline Need need_for(Mode mode, Resource resource, std::string name) {
  return {mode, {resource, std::move(name), Scope::exact}};
}
inline Need need_for_some(Mode mode, Resource resource) { return {mode, {resource, "", Scope::some}}; }

struct Role {
  std::string name;
  std::vector<Scope> read{};
  std::vector<Scope> write{};
  std::vector<std::string> users{};
  std::vector<std::string> groups{};
  std::vector<std::string> token_files{};
  // What these three stood for when the configuration was read.
  std::set<unsigned> user_ids{};
  std::set<std::string> token_hashes{};

  bool operator==(const Role&) const = default;
};

// What one caller may do: the sum of its roles.
struct Grants {
  std::vector<std::string> roles{};
  std::vector<Scope> read{};
  std::vector<Scope> write{};

  void add(const Role& role);
  // The first permission that is missing, as an error for the caller.
  std::optional<Error> refusal(const Needs& needs) const;
  bool operator==(const Grants&) const = default;
};

}  // namespace hearsay::agent
