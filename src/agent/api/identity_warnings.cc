#include "agent/api/identity_warnings.h"

#include <algorithm>
#include <map>
#include <set>

#include "base/listed.h"

namespace hearsay::agent {
namespace {

void warn_of_members(const Identities& all, std::vector<std::string>& warnings) {
  std::set<std::string_view> names;
  std::map<std::string, std::vector<std::string>> with_implied;  // by role
  for (const Identity& member : all.members) {
    if (!member.revoked && !names.insert(member.name).second)
      warnings.push_back("several keys have the name " + member.name + "; revoke the wrong one by its key");
    if (member.revoked && member.key == all.own_key)
      warnings.emplace_back("this member is revoked, so what it shows is out of date");
    if (member.is_revoked_only_here)
      warnings.push_back("a stolen admitter has revoked " + member.name +
                         ", and other members may not accept that; " + "run `hearsay revoke " + member.key +
                         "`, and invite it again if it was a mistake");
    if (!member.revoked && member.has_implied_permissions) with_implied[member.role.name].push_back(member.name);
  }
  for (const auto& [role, members] : with_implied)
    warnings.push_back(
        "release 0.4 has certified " + base::listed(members) +
        ", so they may take part in every rollout, and remove members; to end that, give the role " + role +
        " the rollout: permissions that it needs, and run `hearsay identity certify NAME --role " + role + "`");
}

void warn_of_invitations(const Identities& all, std::vector<std::string>& warnings) {
  std::set<std::string_view> valid;
  for (const Identity& member : all.members) {
    if (!member.revoked) valid.insert(member.name);
  }
  for (const Invitation& invitation : all.invitations) {
    // A member whose name was given away again was not revoked by an operator.
    std::vector<std::string> knowers;
    for (const Identity& member : all.members) {
      if (member.revoked && !member.is_retired && !valid.contains(member.name) &&
          (member.invitation == invitation.id || member.name == invitation.issuer) &&
          (knowers.empty() || knowers.back() != member.name))
        knowers.push_back(member.name);
    }
    if (knowers.empty()) continue;
    warnings.push_back("an invitation that is still open is known to revoked members (" + base::listed(knowers) +
                       "); if it was stolen, run `hearsay identity cancel " + invitation.id + "`");
  }
}

}  // namespace

std::vector<std::string> identity_warnings(const Identities& all) {
  std::vector<std::string> warnings;
  if (!all.owners.empty() && !all.required)
    warnings.emplace_back(
        "the shared key is still in use, so identities protect nothing until `hearsay identity require`");
  if (all.owners.empty() && all.required)
    warnings.emplace_back("no owner is left, so no admitter can be made any more; keep the present ones");
  warn_of_members(all, warnings);
  warn_of_invitations(all, warnings);
  return warnings;
}

std::vector<std::string> waiting_protections(const Identities& all) {
  if (all.outdated.empty()) return {};
  return {"a stolen key does not open the recorded traffic of these members, and replayed frames are dropped",
          "what a revoked admitter has restricted stays restricted",
          "of two concurrent changes of a role, only what both allow counts",
          "a cancelled invitation admits nobody",
          "rollouts and force-leave need a permission",
          "the epoch of a revoked leader is remembered",
          "owners can be added and removed",
          "members with limited roles pass on all writes",
          "retired identities are shut out, and take no room"};
}

}  // namespace hearsay::agent
