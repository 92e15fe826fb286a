// Makes Serf's own queries, for tests of the components that ask and answer them.
#pragma once

#include "services/queries/queries.h"

namespace hearsay::tests {

// A query from the member at `from`, which must outlive it.
inline wire::Query query_of(const Address& from, std::string_view node, std::uint32_t id, std::string_view name) {
  wire::Query query;
  query.time = {7};
  query.id = id;
  query.name = name;
  query.source_node = node;
  query.addr = from.ip_view();
  query.port = from.port;
  query.timeout_ns = 5'000'000'000;
  return query;
}

}  // namespace hearsay::tests
