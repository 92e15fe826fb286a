// Which rows a request wants, and in which order: ?dc, ?tag, ?node-meta and ?near.
#pragma once

#include <cstdint>
#include <vector>

#include "agent/consul/endpoint.h"

namespace hearsay::agent::consul {

// Found::basis of an answer that is made from the members and from this version of the catalogue.
std::uint64_t basis_of(const Call& call, std::uint64_t version);
// The same for an answer that may be about any service.
std::uint64_t basis_of(const Context& context, const Call& call);

std::vector<const Member*> select_nodes(const Context& context, const Call& call);
// The node that the path names. Null: there is none, or it is in another data centre.
const Member* select_node(const Context& context, const Call& call);

// The wanted instances of a service, which may be null. catalog/service and health/service have the same in the
// same order, because Traefik pairs their rows by position.
std::vector<const FoundInstance*> select_instances(const Context& context, const Call& call,
                                                   const ServiceView* view);

// A read of the service that the path names. `write` adds the rows of one instance.
using WriteInstance = void (*)(const Context&, const Call&, const FoundInstance&, Rows&);
Found read_instances(const Context& context, const Call& call, Shape shape, WriteInstance write);

}  // namespace hearsay::agent::consul
