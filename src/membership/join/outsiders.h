// Removes nodes of other clusters from the table. They get there through a node without a cluster name, which may
// be in several clusters and tells each about the others. They do not answer us, so they would be accused forever.
//
// A datagram that names another cluster can be forged. So we ask its source on a stream. If it refuses us because
// of our cluster, we forget it, and do not accept it again for a while.
#pragma once

#include <string>
#include <string_view>

#include "membership/component/context.h"

namespace hearsay::join {

// Why nodes that name this cluster are not in ours; empty if they may be. A cluster without a name fits all.
std::string other_cluster(const Config& config, std::string_view theirs);

// A datagram from this address named another cluster. Asks there if it counts as a member.
void ask_outsider(component::Context& context, component::Introduction& introduction, const Address& place);
// The same for a stream, whose port says nothing: asks all members on this machine.
void ask_outsiders_at(component::Context& context, component::Introduction& introduction, const Address& machine);
// The peer at this address refused us with these words. Removes it if it is in another cluster.
void expel_outsider(component::Context& context, const Address& place, std::string_view refusal);

}  // namespace hearsay::join
