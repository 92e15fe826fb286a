// The records that answer a question to the DNS interface (names.h), from what a directory knows.
//
// A name that does not exist, or a service without a healthy instance, is a name error. A name without records of
// the wanted type has an empty answer. Both have the SOA record, so that resolvers remember them for
// DnsZone::negative_ttl. Consul answers the parents of names, such as "service.consul", with a name error, which
// makes resolvers that ask for one label after the other (RFC 9156) give up; here they have an empty answer (RFC
// 8020).
#pragma once

#include <cstdint>

#include "agent/dns/directory.h"
#include "agent/dns/names.h"
#include "base/rng.h"
#include "dns/message.h"

namespace hearsay::agent {

// `unix_seconds` is the serial number of the zone.
void answer_dns(const dns::Question& question, const DnsZone& zone, DnsDirectory& directory, base::Rng& rng,
                std::uint32_t unix_seconds, dns::Answer& answer);

}  // namespace hearsay::agent
