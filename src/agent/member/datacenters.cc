#include "agent/member/datacenters.h"

#include "base/ascii.h"

namespace hearsay::agent {
namespace {

std::string datacenter_or_default(std::string_view name) {
  return base::lower_case(name.empty() ? kDefaultDatacenter : name);
}

}  // namespace

std::string datacenter_of(const FoundInstance& instance) { return datacenter_or_default(instance.datacenter); }

std::string datacenter_of(const Member& member, const Services& node) {
  const std::string published = node.read(ReadMemberFacts{member.name}).datacenter;
  return datacenter_or_default(published.empty() ? member.zone : published);
}

Datacenters::Datacenters(std::span<const Member> members, const Services& node) {
  for (const Member& member : members) {
    if (member.status != Status::left || member.is_self) all_.insert(datacenter_of(member, node));
    if (member.is_self) has_own_dc_ = !node.read(ReadMemberFacts{member.name}).datacenter.empty();
  }
}

std::optional<std::string> Datacenters::pick(std::string_view wanted) const {
  std::string name = base::lower_case(wanted);
  if (name.empty() || all_.contains(name)) return name;
  // Releases up to 0.3 called the whole cluster "dc1" even if it had zones, and clients were configured for that.
  if (name == kDefaultDatacenter && !has_own_dc_) return "";
  return std::nullopt;
}

}  // namespace hearsay::agent
