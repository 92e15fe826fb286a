#include "agent/consul/node_list.h"

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "base/hash.h"

namespace hearsay::agent::consul {

Nodes::Nodes(Members members) : members_(std::move(members)) {
  for (const Member& member : *members_) {
    if (member.status != Status::left) listed_.push_back(&member);
  }
  std::ranges::sort(listed_, {}, &Member::name);
  base::Hasher hasher;
  for (const Member* member : listed_) {
    hasher.add(member->name);
    hasher.add(member->address.ip_view());
    hasher.add(member->zone);
    hasher.add(std::uint64_t{member->status == Status::failed || member->unreachable_since});
    for (const auto& [key, value] : member->tags) {
      hasher.add(key);
      hasher.add(value);
    }
  }
  hash_ = hasher.value();
}

const Member* Nodes::find(std::string_view name) const {
  const auto found = std::ranges::lower_bound(listed_, name, {}, &Member::name);
  return found == listed_.end() || (*found)->name != name ? nullptr : *found;
}

const Member* Nodes::find_any_case(std::string_view name) const {
  if (const Member* exact = find(name)) return exact;
  const auto found = std::ranges::find(listed_, base::lower_case(name),
                                       [](const Member* member) { return base::lower_case(member->name); });
  return found == listed_.end() ? nullptr : *found;
}

const Datacenters& Nodes::datacenters(const Services& node) const {
  const std::uint64_t version = node.read(ReadCatalogueVersion{});
  if (std::exchange(datacenters_version_, version) != version) datacenters_ = Datacenters(*members_, node);
  return datacenters_;
}

std::optional<std::string> Nodes::pick_datacenter(const http::Request& request, const Services& node) const {
  const std::string_view wanted = request.parameter("dc").value_or("");
  if (wanted.empty()) return "";
  return datacenters(node).pick(wanted);
}

}  // namespace hearsay::agent::consul
