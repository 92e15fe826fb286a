#include "agent/checks/member_alias.h"

#include <algorithm>

#include "base/ascii.h"
#include "hearsay/catalogue.h"

namespace hearsay::agent {

std::optional<Health> find_aliased_health(const CheckDefinition& check, const std::vector<Member>& members,
                                          const Services& node) {
  auto member = std::ranges::find(members, check.member, &Member::name);
  if (member == members.end()) {
    member = std::ranges::find(members, base::lower_case(check.member),
                               [](const Member& other) { return base::lower_case(other.name); });
  }
  const std::string& name = member == members.end() ? check.member : member->name;
  // The catalogue doubts a crashed member before the member list does, so its instances are asked first.
  for (const FoundInstance& instance : node.read(ReadInstances{name})) {
    if (check.target.empty()) return instance.member_health;
    if (instance.id == check.target) return instance.overall();
  }
  if (!check.target.empty() || member == members.end()) return std::nullopt;
  if (member->status == Status::failed || member->status == Status::left || member->unreachable_since)
    return Health::critical;
  return node.read(ReadMemberFacts{name}).health;
}

std::string describe_aliased(const CheckDefinition& check, std::optional<Health> health) {
  const std::string subject = check.target.empty() ? "the member " : check.target + " on ";
  return subject + check.member + " is " + (health ? name_of(*health) : "not known");
}

}  // namespace hearsay::agent
