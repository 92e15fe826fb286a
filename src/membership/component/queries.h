// What the service that carries queries (services/queries) and Serf's own queries (membership/serf) share. Nodes
// themselves ask and answer those whose names begin with "_serf_".
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "membership/component/context.h"
#include "wire/serf.h"

namespace hearsay::component {

// Prefix of queries between services of hearsay nodes. Neither applications nor Serf agents get them.
inline constexpr std::string_view kOwnQueries = "_hearsay_";

// Flags of a response: one of Serf, and two that only hearsay nodes send and read.
inline constexpr std::uint32_t kIsAck = 1;
inline constexpr std::uint32_t kNothingComes = 4;  // with an ack: nobody here will answer this query
inline constexpr std::uint32_t kTooOld = 8;  // the payload is a Lamport time, u64: ask again with a later time

// Serf's query for the owner of a name. If two nodes have the same name, the one that is no member sends it, too.
inline constexpr std::string_view kConflictQuery = "_serf_conflict";

// The node that waits for an answer to a query, and how long it waits.
struct Asker {
  Peer peer;
  std::string name;
  LamportTime time;
  std::uint32_t id = 0;
  std::uint8_t relays = 0;
  Time deadline;
};

// Serf's layer, as the query service sees it: it answers Serf's own queries, and sends some. This is an interface
// because that layer is above the services.
class SerfQueries {
 public:
  virtual ~SerfQueries() = default;
  virtual void on_query(Context& context, const Origin& origin, const Asker& asker, const wire::Query& query) = 0;
  virtual void on_response(Context& context, const Origin& origin, const wire::QueryResponse& response) = 0;
};

inline broadcast::Audience audience_of(std::string_view query) {
  return query.starts_with(kOwnQueries) ? broadcast::Audience::hearsay : broadcast::Audience::all;
}

inline void name_asker(const Context& context, wire::Query& query) {
  query.addr = context.config.advertise.ip_view();
  query.port = context.config.advertise.port;
  query.source_node = context.config.name;
}

// Gossips one of Serf's messages.
inline void gossip(Context& context, broadcast::RumorClass what, ByteView message,
                   broadcast::Audience audience = broadcast::Audience::all) {
  Bytes packed;
  base::ByteWriter writer(packed);
  wire::encode(writer, wire::User{message});
  context.rumors.push(what, audience, {}, packed);
}

}  // namespace hearsay::component
