// What the names of the DNS interface mean. They are Consul's:
//
//   NODE.node[.DC].DOMAIN              a member; its name may have dots
//   [TAG.]NAME.service[.DC].DOMAIN     a service; a tag may have dots
//   _NAME._TAG[.service][.DC].DOMAIN   the same, as in RFC 2782; `tcp` stands for no tag
//   HEX.addr[.DC].DOMAIN               an address: 0a000001 is 10.0.0.1
//   4.3.2.1.in-addr.arpa               who has an address; IPv6 is below ip6.arpa
//
// DC is a data centre (agent/member/datacenters.h), which may also be written "DC.dc". A name without one stands
// for all.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "hearsay/address.h"

namespace hearsay::agent {

// The domains that are answered for. All names are in lower case, in the form of messages (dns/name.h).
struct DnsZone {
  std::vector<std::string> domains;  // if one is below another, it comes first
  std::uint32_t ttl = 0;             // seconds
  std::uint32_t negative_ttl = 0;
};

struct DnsLookup {
  enum class Kind : std::uint8_t {
    domain,       // the domain itself
    name_server,  // ns.DOMAIN, which the domain's SOA record names
    member,
    service,
    address,
    owner,       // of an address
    datacenter,  // DC.DOMAIN, or a parent of it
    branch,      // nothing itself, but names below it exist
    missing,     // there is no such name
    foreign,     // in none of our domains
  };
  Kind kind = Kind::foreign;
  std::string_view domain{};  // the domain that it is in
  std::string name{};         // of the member, service or data centre
  std::string tag{};          // of the service; empty: any
  Address address{};
  std::string datacenter{};  // empty: all
};

// `name` is in lower case, and well-formed. The result points into `zone`.
DnsLookup read_dns_name(std::string_view name, const DnsZone& zone);

// The label that stands for this data centre in the names of answers. Empty if its name is no label that resolvers
// accept, or has another meaning here, as "node" has. Such names are written without a data centre.
std::string_view dns_label_of(std::string_view datacenter);
// The name of an address, in the form of messages but without the domain: "0a000001.addr.dc1".
std::string dns_name_of(const Address& address, std::string_view datacenter);
// The same of a "node" or a "service". Empty if resolvers would not accept it.
std::string dns_name_of(std::string_view name, std::string_view kind, std::string_view datacenter);

}  // namespace hearsay::agent
