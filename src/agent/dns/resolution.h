// Finds what one of our names stands for, and follows aliases: instances whose address is a host name.
//
// An alias to one of our own names that has no address, because the service there is down or the aliases form a
// loop, counts as an instance that is not healthy.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/dns/directory.h"
#include "base/rng.h"

namespace hearsay::agent {

struct DnsAddresses {
  std::vector<std::string_view> aliases{};  // the name is an alias of the first, that one of the second, ...
  std::vector<Address> addresses{};         // of the last alias, or of the name itself
  dns::Wait wait{};                         // not null: they are being looked up
};

// For one question. Results are valid as long as this object.
class DnsResolution {
 public:
  // What to do about aliases to names in other domains.
  enum class Outside : std::uint8_t { stop, use_known, look_up };
  using Instances = std::vector<const InstanceRecord*>;

  DnsResolution(DnsDirectory& directory, base::Rng& rng, Outside outside)
      : directory_(directory), rng_(rng), outside_(outside) {}

  // Those with the tag and in the data centre of the name, in random order.
  Instances pick_instances(const DnsLookup& service);
  // Whether an instance has a tag that ends with a dot and the tag of the name.
  bool has_tag_below(const DnsLookup& service);
  // None: the name is no member, address, or service with a healthy instance.
  std::optional<DnsAddresses> resolve(const DnsLookup& name);
  // Begins with the alias itself. REQUIRES: the instance has a host name.
  std::optional<DnsAddresses> follow(const InstanceRecord& instance);

 private:
  template <class Matches>
  Instances instances_with(const DnsLookup& service, Matches matches);
  std::optional<DnsAddresses> resolve_service(const DnsLookup& service);

  DnsDirectory& directory_;
  base::Rng& rng_;
  const Outside outside_;
  std::vector<std::shared_ptr<const ServiceRecords>> services_;  // results point into them
  std::vector<const DnsLookup*> path_;                           // the services that are being resolved
  std::size_t work_ = 0;
};

}  // namespace hearsay::agent
