// The records that answer a question to the DNS interface (names.h), from what a directory knows.
//
// A name that does not exist, or a service without a healthy instance, is a name error. A name without records of
// the wanted type has an empty answer. Both have the SOA record, so that resolvers remember them for
// DnsZone::negative_ttl. Consul answers "service.consul" with a name error, which makes resolvers that ask for one
// label after the other (RFC 9156) give up; here it is an empty answer.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "agent/dns/names.h"
#include "agent/dns/service_records.h"
#include "base/rng.h"
#include "dns/message.h"
#include "hearsay/member.h"

namespace hearsay::agent {

// What the answers are made from. Names are in lower case.
class DnsDirectory {
 public:
  virtual ~DnsDirectory() = default;
  // Null: there was never such a service.
  virtual std::shared_ptr<const ServiceRecords> service(const std::string& name) = 0;
  // Null: there is none. The pointers are valid until the next call from outside.
  virtual const Member* member(const std::string& name) = 0;
  virtual const Member* member_at(const Address& machine) = 0;
  // A service with an instance at this address of its own; empty: there is none.
  virtual std::string service_at(const Address& machine) = 0;
  // This node, and up to `others` other members that are up, at random.
  virtual std::vector<const Member*> some_members(std::size_t others) = 0;
};

// `unix_seconds` is the serial number of the zone.
void answer_dns(const dns::Question& question, const DnsZone& zone, DnsDirectory& directory, base::Rng& rng,
                std::uint32_t unix_seconds, dns::Answer& answer);

}  // namespace hearsay::agent
