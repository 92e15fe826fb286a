// The data centres of DNS and of Consul's API. A member is in the one that it publishes as "dc", or else in its
// zone, or else in "dc1". Names are in lower case, as in Consul.
#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "hearsay/catalogue.h"
#include "hearsay/member.h"
#include "hearsay/service.h"

namespace hearsay::agent {

inline constexpr std::string_view kDefaultDatacenter = "dc1";

std::string datacenter_of(const FoundInstance& instance);
std::string datacenter_of(const Member& member, const Services& node);

// The data centres of all members that have not left, at one moment.
class Datacenters {
 public:
  Datacenters() = default;
  Datacenters(std::span<const Member> members, const Services& node);

  const std::set<std::string>& all() const { return all_; }
  // The data centre whose members a client gets who asks for this one. Empty: all members. None: there is no such
  // data centre.
  std::optional<std::string> pick(std::string_view wanted) const;

 private:
  std::set<std::string> all_;
  bool has_own_dc_ = false;  // this member publishes "dc"
};

}  // namespace hearsay::agent
