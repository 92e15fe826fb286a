// The public types of hearsay/identity.h.
#include <algorithm>

#include "base/utf8.h"
#include "hearsay/identity.h"

namespace hearsay {

bool is_member_permission(std::string_view permission) {
  constexpr std::string_view kKinds[] = {"service:", "kv:", "event:", "query:", "file:", "leader:", "rollout:"};
  const auto is_of = [&](std::string_view kind) { return permission.starts_with(kind) && permission != kind; };
  return permission == "*" || permission == "agent" ||
         (std::ranges::any_of(kKinds, is_of) && base::is_printable(permission) &&
          permission.find('*') >= permission.size() - 1);
}

std::optional<Error> fault_of(const MemberRole& role) {
  if (role.name.empty() || role.name.size() > 64 || !base::is_printable(role.name))
    return Error{Errc::invalid_argument, "the role has no valid name", "use 1 to 64 printable characters"};
  std::size_t bytes = 0;
  for (const std::string& permission : role.write) {
    bytes += permission.size();
    if (!is_member_permission(permission))
      return Error{
          Errc::invalid_argument, "\"" + permission + "\" is not a permission of a member",
          "write agent, or for example service:web*; the kinds are service, kv, event, query, file, leader "
          "and rollout"};
  }
  if (bytes <= kRoleBytesMax) return std::nullopt;
  return Error{Errc::too_large,
               "the permissions of the role " + role.name + " take " + std::to_string(bytes) + " bytes",
               "use at most " + std::to_string(kRoleBytesMax) + ", with a * for names that begin alike"};
}

void IdentityChanged::fields(Fields& to) const {
  to.text("name", identity.name);
  to.text("key", identity.key);
  to.text("role", identity.role.name);
  to.flag("admitter", identity.admitter);
  to.flag("revoked", identity.revoked);
  to.text("by", by);
}

std::string IdentityChanged::line() const {
  const std::string what = identity.is_retired  ? "is retired"
                           : identity.is_stolen ? "is revoked as stolen"
                           : identity.revoked   ? "is revoked"
                           : identity.admitter  ? "is an admitter"
                                                : "has the role " + identity.role.name;
  return identity.name + " (key " + identity.key + ") " + what + ", signed by " + (by.empty() ? "an owner" : by);
}

void IdentityFigures::fields(Fields& to) const {
  to.number("required", required ? 1 : 0, "1 if only members with an identity are heard");
  to.number("shut_out", shut_out ? 1 : 0, "1 if this member is revoked, or its invitation is not accepted yet");
  to.number("unsaved", unsaved ? 1 : 0, "1 if the identities cannot be written to the disk");
  to.number("valid", valid, "identities that are not revoked");
  to.number("revoked", revoked, "identities that are revoked");
  to.number("admitters", admitters, "members that can invite and revoke");
  to.number("unproven", unproven, "updates refused since the start because their author was not proven");
  to.number("forbidden", forbidden, "updates refused since the start because their author's role forbids them");
}

std::string IdentityFigures::line() const { return std::to_string(valid) + " identities"; }

}  // namespace hearsay
