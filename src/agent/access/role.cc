#include "agent/access/role.h"

#include <algorithm>

#include "agent/checks/consul_names.h"
#include "base/ascii.h"
#include "base/listed.h"
#include "base/utf8.h"
#include "base/words.h"
#include "hearsay/catalogue.h"

namespace hearsay::agent {
namespace {

// Who may write something may read it, too.
std::optional<Scope> first_missing(const Grants& grants, Mode mode, const Scope& wanted) {
  auto missing = base::first_missing(grants.write, mode, wanted);
  return missing && mode == Mode::read ? base::first_missing(grants.read, mode, wanted) : missing;
}

}  // namespace

Result<Scope> parse_scope(std::string_view text, Mode mode) {
  const auto wrong = [&](const std::string& cause, std::string cure) {
    return fail(Errc::invalid_argument, base::in_quotes(text) + " " + cause, std::move(cure));
  };
  const std::size_t colon = std::min(text.find(':'), text.size());
  const std::string word = base::lower_case(text.substr(0, colon));
  const auto* known = std::ranges::find(base::kResourceWords, word);
  if (known == base::kResourceWords.end()) {
    return wrong("is not a permission",
                 "write service:NAME, kv:KEY, event:NAME, query:NAME, file:NAME, leader:NAME, state:KEY, "
                 "rollout:PREFIX, members, agent or *, each as a string of its own");
  }
  Scope scope{static_cast<Resource>(known - base::kResourceWords.begin())};
  if (scope.resource == Resource::members && mode == Mode::write)
    return wrong("can only be read", "to join, leave and change tags, write \"agent\"");
  if (!has_names(scope.resource))
    return colon == text.size() ? Result<Scope>(scope) : wrong("takes no name", "write \"" + word + "\"");
  if (colon + 1 >= text.size()) return wrong("has no name", "for all of them, write \"" + word + ":*\"");
  std::string& name = scope.name;
  name = scope.resource == Resource::service ? service_key(text.substr(colon + 1)) : text.substr(colon + 1);
  if (name.starts_with(' ') || name.ends_with(' ') || name.contains(','))
    return wrong("has a comma, or a space around its name", R"(write a list such as ["service:web", "kv:app/*"])");
  if (name.ends_with('*')) {
    name.pop_back();
  } else if (!name.ends_with('/')) {
    scope.extent = Scope::exact;
  }
  if (name.find_first_of("*?{[|^$") != std::string::npos)
    return wrong("is not a name or a prefix", "only a * at the end stands for any text");
  if (scope.resource == Resource::service &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") != std::string::npos) {
    std::string cure = "their names have only letters, digits, - and _";
    if (scope.extent == Scope::exact)
      cure += "; for the service with this name in Consul's API, write \"service:" + catalogue_name_of(name) + "\"";
    return wrong("matches no service", cure);
  }
  if (const Scope behind = scopes_behind(mode, scope).front(); behind != scope)
    return wrong("is used by hearsay itself", "writing there needs \"" + scope_text(behind) + "\"");
  return scope;
}

std::vector<std::string> scope_texts(const std::vector<Scope>& scopes) {
  std::vector<std::string> out;
  std::ranges::transform(scopes, std::back_inserter(out), &scope_text);
  return out;
}

Result<MemberRole> parse_member_role(const std::string& name, const std::vector<std::string>& write) {
  MemberRole role{name, {}};
  for (const std::string& text : write) {
    const auto scope = parse_scope(text, Mode::write);
    if (!scope) return Failure(scope.error());
    role.write.push_back(scope_text(*scope));
  }
  if (auto error = fault_of(role)) return Failure(*std::move(error));
  if (role.name == MemberRole{}.name && role != MemberRole{})
    return fail(Errc::invalid_argument, "the role full allows everything", "give a limited role another name");
  return role;
}

void Grants::add(const Role& role) {
  roles.push_back(role.name);
  read.insert(read.end(), role.read.begin(), role.read.end());
  write.insert(write.end(), role.write.begin(), role.write.end());
}

std::optional<Error> Grants::refusal(const Needs& needs) const {
  for (const Need& need : needs) {
    const auto missing = first_missing(*this, need.mode, need.scope);
    const auto will_do = [&](const std::string& name) {
      return !first_missing(*this, need.mode, {need.scope.resource, name, Scope::exact});
    };
    if (!missing || std::ranges::any_of(need.other_names, will_do)) continue;
    const std::string mode = name_of(need.mode);
    std::vector<Scope> similar = write;
    if (need.mode == Mode::read) similar.insert(similar.end(), read.begin(), read.end());
    std::erase_if(similar, [&](const Scope& scope) { return scope.resource != missing->resource; });
    const std::string instead =
        similar.empty() ? "" : "it may " + mode + " " + base::listed(scope_texts(similar)) + "; for more, ";
    return Error{Errc::refused,
                 (roles.size() == 1 ? "the role " : "the roles ") + base::listed(roles) + " may not " + mode + " " +
                     base::in_quotes(scope_text(*missing)),
                 missing->resource == Resource::everything
                     ? "this needs the permission to " + mode + " everything, which root has on the agent's machine"
                     : instead + "add that to `" + mode + "` of its [[access_role]], and run `hearsay reload`"};
  }
  return std::nullopt;
}

}  // namespace hearsay::agent
