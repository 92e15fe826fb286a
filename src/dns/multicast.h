// The messages with which Serf agents find each other: multicast DNS (RFC 6762) with the records of RFC 6763.
//
// An agent asks for the PTR records of "_serf_CLUSTER._tcp.local". Each agent of that cluster answers with a PTR to
// its instance, the instance's SRV with the port, an A or AAAA with the address, and a TXT, without which Serf
// ignores the answer. Sources: Serf, cmd/serf/command/agent/member/mdns.go; hashicorp/mdns.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "hearsay/address.h"
#include "hearsay/bytes.h"

namespace hearsay::dns {

inline constexpr std::uint16_t kMulticastPort = 5353;
inline constexpr std::size_t kMulticastBytesMax = 9000;

// In the form of dns/name.h. Empty: the cluster's name does not fit.
std::string serf_service_name(std::string_view cluster);

// REQUIRES, for all of these: serf_service_name(cluster) is not empty.
// With a valid `asker`, the question also names that agent. Its records are in the authority section, which Serf
// skips.
Bytes make_serf_question(std::string_view cluster, const Address& asker = {});
// Empty: the message is no question for this cluster.
Bytes make_serf_answer(ByteView question, std::string_view cluster, std::string_view member,
                       const Address& address);
// The agents of this cluster that an answer or a question names. Empty for all other messages, and for broken ones.
std::vector<Address> read_serf_answer(ByteView message, std::string_view cluster);

}  // namespace hearsay::dns
