// All members at one moment. Those that left are not in Consul's catalogue.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/member/datacenters.h"
#include "hearsay/member.h"
#include "http/message.h"

namespace hearsay::agent::consul {

class Nodes {
 public:
  using Members = std::shared_ptr<const std::vector<Member>>;
  explicit Nodes(Members members);

  const Members& members() const { return members_; }
  const std::vector<const Member*>& listed() const { return listed_; }  // by name
  // Null: it is not listed.
  const Member* find(std::string_view name) const;
  const Member* find_any_case(std::string_view name) const;
  // Of everything that Consul's catalogue says about them.
  std::uint64_t hash() const { return hash_; }

  const Datacenters& datacenters(const Services& node) const;
  // Datacenters::pick for the request's ?dc.
  std::optional<std::string> pick_datacenter(const http::Request& request, const Services& node) const;

 private:
  Members members_;
  std::vector<const Member*> listed_;
  std::uint64_t hash_ = 0;
  mutable std::optional<std::uint64_t> datacenters_version_;  // of the catalogue
  mutable Datacenters datacenters_;
};

}  // namespace hearsay::agent::consul
